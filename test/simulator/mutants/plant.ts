/** Plants a mutant by rewriting the source of production modules as they are loaded. */

import { registerHooks } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Mutant } from "./mutant.ts";

const nodeFolder = fileURLToPath(new URL("../../../node/", import.meta.url));

/**
 * Affects only modules that this process loads after the call.
 * @throws on loading a module in which an edit's `from` does not occur exactly once; the mutant must then be updated.
 */
export function applyMutant(mutant: Mutant): { readonly isApplied: () => boolean } {
  const pending = new Set(mutant.edits);
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      const edits = mutant.edits.filter(({ file }) => url === pathToFileURL(`${nodeFolder}${file}`).href);
      if (edits.length === 0) return loaded;
      let source = Buffer.from(loaded.source as string | Uint8Array).toString("utf8");
      for (const edit of edits) {
        if (source.split(edit.from).length !== 2)
          throw new Error(`node/${edit.file} does not contain this text exactly once: ${edit.from}`);
        source = source.replace(edit.from, () => edit.to);
        pending.delete(edit);
      }
      return { ...loaded, source };
    },
  });
  return { isApplied: () => pending.size === 0 };
}
