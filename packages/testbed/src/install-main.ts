// Run before the tests, which can't pack the checkout while others use its bundle.
import { installPackage } from './installed-package.ts';

installPackage();
