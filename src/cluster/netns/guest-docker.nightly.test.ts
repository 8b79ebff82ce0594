import { IN_DOCKER, testPlainRun } from './guest-run.case.ts';

testPlainRun('docker', IN_DOCKER);
