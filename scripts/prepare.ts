/**
 * npm runs this before it packs or installs a checkout. It builds dist/, and works around a fault of npm.
 *
 * For `npm install --global git+https://…`, npm starts a second `npm install` in a temporary clone. That one inherits
 * `--global`, so it replaces the folder that the first npm is filling with a link to the clone, which is deleted later.
 * Two things keep the installation whole:
 *
 * - This script puts an empty folder back in place of the link.
 * - package.json bundles one small dependency. npm unpacks a package with a bundle before its other dependencies, so
 *   nothing is in the folder yet when it is replaced.
 */

import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from "node:fs";
import { dirname, join } from "node:path";

const { npm_config_global_prefix: prefix, _PACOTE_NO_PREPARE_: gitUrls } = process.env;
if (prefix !== undefined && gitUrls !== undefined) {
  const installed = join(prefix, "lib", "node_modules", "deposito");
  const isLink = existsSync(installed) && lstatSync(installed).isSymbolicLink();
  if (isLink && realpathSync(installed) === dirname(import.meta.dirname)) {
    unlinkSync(installed);
    mkdirSync(installed);
  }
}
await import("./build.ts");
