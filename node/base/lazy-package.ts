/** Loads a CommonJS package at its first use, so that a node that never needs it does not keep it in memory. */

import { createRequire } from "node:module";

/** The first call blocks for the few milliseconds that loading takes. Prefer `await import` where the caller can wait. */
export function lazyPackage<Exports>(name: string): () => Exports {
  let exports: Exports | undefined;
  return () => {
    exports ??= createRequire(import.meta.url)(name) as Exports;
    return exports;
  };
}
