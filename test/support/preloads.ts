/** Makes the nodes of a test cluster preload a module that changes their behaviour. */

import { pathToFileURL } from "node:url";
import { bundled } from "./node-bundle.ts";

type Preload =
  | "quick-collection"
  | "no-late-calls"
  | "short-log"
  | "small-capacity"
  | "older-release"
  | "die-in-conversion"
  | "moved-clock"
  | "inputs-probe";

/** Returns the cluster `environment` that preloads the modules. */
export function preloading(...modules: readonly Preload[]): Readonly<Record<string, string>> {
  return { NODE_OPTIONS: modules.map((module) => `--import=${pathToFileURL(bundled(module)).href}`).join(" ") };
}
