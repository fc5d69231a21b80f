/** The warnings of the commands that work on a node's own data. Their label is never styled or translated. */

import type { Output } from "../output/output.ts";

export function warn(output: Output, json: Parameters<Output["warning"]>[0], message: string): void {
  output.warning(json, message, [`warning: ${message}`]);
}
