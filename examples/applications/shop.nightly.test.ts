import { followReadme } from './readme.case.ts';

followReadme('shop');
