/** Finds the command lines that one build declares and another does not. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import type { Argument, Command, Option } from "commander";
import type { Build } from "../builds.ts";

/** Loads the declarations themselves, because `--help` hides the old spellings that scripts still use. */
export async function programOf({ command }: Build): Promise<Command> {
  const chunk = /createProgram\b.*import\("(.+)"\)/.exec(readFileSync(command, "utf8"))?.[1];
  assert.ok(chunk !== undefined, `${command} does not import createProgram`);
  const module = (await import(new URL(chunk, pathToFileURL(command)).href)) as { createProgram(): Promise<Command> };
  return await module.createProgram();
}

export function* commandBreaks(old: Command, now: Command, path = old.name()): Generator<string> {
  yield* argumentBreaks(old.registeredArguments, now.registeredArguments, path);
  yield* optionBreaks(old.options, now.options, path);
  for (const command of old.commands)
    for (const name of namesOf(command)) {
      const kept = now.commands.find((each) => namesOf(each).includes(name));
      if (kept === undefined) yield `${path} ${name} is gone`;
      else yield* commandBreaks(command, kept, `${path} ${name}`);
    }
}

function namesOf(command: Command): readonly string[] {
  return [command.name(), ...command.aliases()];
}

function* argumentBreaks(old: readonly Argument[], now: readonly Argument[], path: string): Generator<string> {
  for (const [index, argument] of old.entries()) {
    const kept = now[index] ?? now.find(({ variadic }) => variadic);
    const name = `${path} <${argument.name()}>`;
    if (kept === undefined) yield `${name} is gone`;
    else yield* valueBreaks(argument, kept, name);
  }
  for (const [index, argument] of now.entries())
    if (argument.required && !old[index]?.required) yield `${path} <${argument.name()}> is now required`;
}

function* optionBreaks(old: readonly Option[], now: readonly Option[], path: string): Generator<string> {
  for (const option of old)
    for (const flag of [option.short, option.long].filter((each) => each !== undefined)) {
      const kept = now.find(({ short, long }) => flag === short || flag === long);
      if (kept === undefined) yield `${path} ${flag} is gone`;
      else if (kept.required && !option.required) yield `${path} ${flag} now needs a value`;
      else if (takesValue(kept) !== takesValue(option)) yield `${path} ${flag} is now "${kept.flags}"`;
      else if (option.envVar && kept.envVar !== option.envVar) yield `${path} ${flag} ignores ${option.envVar}`;
      else yield* valueBreaks(option, kept, `${path} ${flag}`);
    }
  for (const { mandatory, long } of now)
    if (mandatory && !old.some((each) => each.mandatory && each.long === long)) yield `${path} ${long} is now required`;
}

function takesValue({ required, optional }: Option): boolean {
  return required || optional;
}

function* valueBreaks(old: Argument | Option, now: Argument | Option, name: string): Generator<string> {
  if (old.variadic && !now.variadic) yield `${name} takes only one value`;
  const [before, after] = [old, now].map(({ defaultValue }) => JSON.stringify(defaultValue));
  if (before !== undefined && before !== after) yield `${name} defaults to ${after}, not ${before}`;
  for (const choice of old.argChoices ?? ["other values"])
    if (now.argChoices?.includes(choice) === false) yield `${name} no longer takes ${choice}`;
}
