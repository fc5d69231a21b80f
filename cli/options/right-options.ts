/** The options that give a user rights on folders, and how they change the rights that the user has. */

import { type Command, InvalidArgumentError } from "commander";
import { type Action, actions, type Preset, presetActions, type Right } from "../../client/base/rights.ts";
import { toFolderPrefix } from "./common-options.ts";
import { withOptionRules } from "./option-rules.ts";

export type RightOptions = Readonly<Partial<Record<Preset | "allow", readonly Right[]>>>;

const presetHelp: Readonly<Record<Preset, string>> = {
  read: "list and download",
  add: "read, and upload under new names",
  write: "add, replace, move, delete and lock",
  full: "write, publish and change rules",
};
const presets = Object.keys(presetHelp) as readonly Preset[];

/** Adds the options of `RightOptions`. Each can be repeated. */
export function withRightOptions(command: Command): Command {
  for (const preset of presets) {
    const parse = (text: string): Right => ({ prefix: parseFolder(text), actions: presetActions[preset] });
    command.option(`--${preset} <folder>`, presetHelp[preset], repeated(parse));
  }
  command.option(
    "--allow <actions=folder>",
    `single actions, as in list,add=inbox: ${actions.join(", ")}`,
    repeated(parseAllowed),
  );
  return withOptionRules(command, Object.fromEntries([...presets, "allow"].map((name) => [`--${name}`, "always"])));
}

/** Turns the parser of one value into that of an option that can be repeated. */
export function repeated<T>(parse: (text: string) => T): (text: string, earlier?: readonly T[]) => readonly T[] {
  return (text, earlier = []) => [...earlier, parse(text)];
}

/** Refuses what no name begins with. `--allow get=$FOLDER` must not stand for all files if the variable is not set. */
export function parseFolder(text: string): string {
  if (text === "/" || !/^(?:\/|\.{0,2}(?:\/|$))/.test(text)) return toFolderPrefix(text);
  throw new InvalidArgumentError("Name a folder such as photos or photos/2026, or / for all files.");
}

function parseAllowed(text: string): Right {
  const [, list = "", folder = ""] = /^([^=]*)=(.*)$/s.exec(text) ?? [];
  const names = list.split(",");
  if (!names.every((name) => actions.includes(name as Action)))
    throw new InvalidArgumentError(`Write it as list,get=photos, with these actions: ${actions.join(", ")}.`);
  return { prefix: parseFolder(folder), actions: names as readonly Action[] };
}

/** Returns one right for each folder that the options name. Options for the same folder add up. */
export function givenRights(options: RightOptions): readonly Right[] {
  const given = [...presets, "allow" as const].flatMap((name) => options[name] ?? []);
  return [...Map.groupBy(given, ({ prefix }) => prefix)].map(([prefix, rights]) => ({
    prefix,
    actions: actions.filter((action) => rights.some((right) => right.actions.includes(action))),
  }));
}

/** Returns the rights without those on the folders or inside them. */
export function withoutFolders(rights: readonly Right[], folders: readonly string[]): readonly Right[] {
  return rights.filter(({ prefix }) => !folders.some((folder) => prefix.startsWith(folder)));
}

/** Describes a right in the words of the options, such as `read photos/` or `list,add inbox/`. */
export function describeRight(right: Right): string {
  const isPreset = (preset: Preset) =>
    actions.every((action) => presetActions[preset].includes(action) === right.actions.includes(action));
  // A policy can name the beginning of a name instead of a folder.
  const place = right.prefix === "" ? "/" : right.prefix.replace(/(?<!\/)$/, "*");
  return `${presets.find(isPreset) ?? right.actions.join(",")} ${place}`;
}
