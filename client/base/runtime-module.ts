/**
 * A module of Node, Deno or Bun, loaded at run time so that bundles for browsers have no import of it; undefined in a
 * browser.
 */
export function runtimeModule<T>(name: string): T | undefined {
  const { process } = globalThis as {
    readonly process?: { readonly getBuiltinModule?: (name: string) => unknown };
  };
  return process?.getBuiltinModule?.(name) as T | undefined;
}
