import { pathToFileURL } from "node:url";
import { bundled } from "./node-bundle.ts";

/** For `environment` of a cluster: a module of this folder that its nodes load before their own code. */
export function preloading(
  module: "quick-collection" | "short-log" | "small-capacity" | "older-release" | "moved-clock" | "inputs-probe",
): Readonly<Record<string, string>> {
  return { NODE_OPTIONS: `--import=${pathToFileURL(bundled(module)).href}` };
}
