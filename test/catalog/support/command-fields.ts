/** Finds the fields that the encoder knows and that no command of a list sets, nested fields included. */
import { commandFields, levelOfCommand } from "../../../node/catalog/commands/command-layouts.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";

type Fields = Record<string, unknown>;

/**
 * Returns paths such as `deposit.attributes.tags`, for the fields that `level` allows. The layouts keep their nested
 * fields private, so this watches which properties the encoder asks for.
 */
export function unsetFields(commands: readonly Command[], level: number): readonly string[] {
  const set = new Set<string>();
  const unset = new Map<string, { readonly command: Command; readonly owner: Fields; readonly key: string }>();
  const watch = (command: Command, value: unknown, path: string): unknown => {
    if (Array.isArray(value)) return value.map((each) => watch(command, each, path));
    if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
    return new Proxy(value as Fields, {
      get(owner, key: string) {
        if (owner[key] === undefined) unset.set(`${path}.${key}`, { command, owner, key });
        else set.add(`${path}.${key}`);
        return watch(command, owner[key], `${path}.${key}`);
      },
    });
  };
  for (const command of commands) commandFields(watch(command, command, command.type) as Command);
  return [...unset].flatMap(([path, { command, owner, key }]) => {
    // The commands in a batch have the same layouts as single ones.
    if (set.has(path) || path.startsWith("batch.commands.")) return [];
    // A field's level counts as soon as the field has any value.
    owner[key] = true;
    const needed = levelOfCommand(command);
    owner[key] = undefined;
    return needed <= level ? path : [];
  });
}
