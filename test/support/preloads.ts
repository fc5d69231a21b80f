/** Makes the nodes of a test cluster preload a module that changes their behaviour. */

import { pathToFileURL } from "node:url";
import { bundled } from "./node-bundle.ts";

/** Returns the cluster `environment` that preloads `module`. */
export function preloading(
  module:
    | "quick-collection"
    | "short-log"
    | "small-capacity"
    | "older-release"
    | "die-in-conversion"
    | "moved-clock"
    | "inputs-probe",
): Readonly<Record<string, string>> {
  return { NODE_OPTIONS: `--import=${pathToFileURL(bundled(module)).href}` };
}
