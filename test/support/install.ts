/** Before the long tests: installs what several of them need. */
import { debianPackages } from './outside-programs.ts';

export const setup = (): Promise<void> => debianPackages('chromium', 'postgresql', 'procps');
