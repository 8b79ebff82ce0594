/** Follows the whole tutorial, whose hunt alone takes three minutes. */
import { followGuides } from './guides.case.ts';

followGuides([['guides/tutorial.md', 9]], { includesSlow: true });
