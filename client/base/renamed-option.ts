/** Reads a public option that has both a current name and a deprecated one. */

/**
 * Returns the option's value under either name, or undefined if neither is set.
 * @throws {TypeError} if both names are set to different values.
 */
export function renamedOption<
  Options,
  Name extends keyof Options & string,
  DeprecatedName extends keyof Options & string,
>(options: Options, name: Name, deprecatedName: DeprecatedName): Options[Name] | Options[DeprecatedName] {
  const value = options[name] ?? options[deprecatedName];
  if (Object.is(value, options[deprecatedName] ?? value)) return value;
  throw new TypeError(`${name}: conflicts with its deprecated name ${deprecatedName}; set only ${name}`);
}
