/** Runs a command that works on a node's own data, and so needs an `Output` but no `Session`. */

import { Output } from "../output/output.ts";
import { english } from "../texts/english.ts";
import { exitWithError } from "./exit-with-error.ts";

/** Exits the process if `action` throws. */
export async function withOutput(
  { json }: { readonly json?: boolean },
  action: (output: Output) => Promise<void>,
): Promise<void> {
  const output = new Output({ texts: english, isJson: json === true, isQuiet: false });
  try {
    await action(output);
  } catch (error) {
    if (!output.isJson) exitWithError(error);
    // The exit would cut off what a slow pipe has not taken yet.
    for (const stream of [process.stdout, process.stderr]) await new Promise((resolve) => stream.write("", resolve));
    exitWithError(error, (failure) => output.failure(failure));
  }
}
