import { AS_ORDINARY_USER, testPlainRun } from './guest-run.case.ts';

testPlainRun('netns', AS_ORDINARY_USER);
