/** Lets the user of the menu choose one of the client's files. */

import { DepositoProblem } from "../../client/index.ts";
import { sanitize } from "../output/terminal-text.ts";
import type { Session } from "../session.ts";

/** A client may have millions of files. The names of the others can be typed. */
const maxOffered = 100;
const typeName = Symbol("type a name");

/** Returns the file's name, or undefined if there are no files or the user goes back. */
export async function chooseFile(session: Session): Promise<string | undefined> {
  const { menu, prompts } = session.output.texts;
  const { select, input } = await prompts();
  const { names, isComplete } = await firstNames(session);
  if (names.length === 0 && isComplete) {
    session.output.note(menu.nothing);
    return undefined;
  }
  const choice = await select<string | typeof typeName | undefined>({
    message: menu.whichFile,
    choices: [
      ...(isComplete ? [] : [{ name: menu.unlistedFile, value: typeName } as const]),
      ...names.map((name) => ({ name: sanitize(name, process.stdout), value: name })),
      { name: menu.back, value: undefined },
    ],
  });
  return choice === typeName ? (await input({ message: menu.nameOrBack })) || undefined : choice;
}

async function firstNames(
  session: Session,
): Promise<{ readonly names: readonly string[]; readonly isComplete: boolean }> {
  const names: string[] = [];
  let isComplete = true;
  const onPartial = (): void => {
    isComplete = false;
  };
  try {
    for await (const { name } of session.client().list({ signal: session.signal, onPartial })) {
      if (name.endsWith("/")) continue; // a folder marker
      if (names.length === maxOffered) return { names, isComplete: false };
      names.push(name);
    }
  } catch (error) {
    // A policy may let a user read files without listing them.
    if (error instanceof DepositoProblem && error.slug === "forbidden") return { names, isComplete: false };
    throw error;
  }
  return { names, isComplete };
}
