/**
 * Loads a built-in module of Node, Deno or Bun at run time, so that browser bundles contain no import of it. Returns
 * undefined in a browser.
 */
export function runtimeModule<T>(name: string): T | undefined {
  const { process } = globalThis as {
    readonly process?: { readonly getBuiltinModule?: (name: string) => unknown };
  };
  return process?.getBuiltinModule?.(name) as T | undefined;
}
