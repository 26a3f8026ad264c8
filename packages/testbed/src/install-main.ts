// Runs before the tests, which cannot pack the checkout while other tests use its bundle.
import { installPackage } from './installed-package.ts';

installPackage();
