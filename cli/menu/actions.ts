/**
 * The actions of the interactive client menu: deposit, retrieve, change a replica count, and list. Each prompts for its
 * input and prints its result.
 */

import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { basename, posix } from "node:path";
import { sizeText } from "../../client/display/sizes.ts";
import { type Destination, destinationFor, statTargetFile } from "../download/destination.ts";
import { retrieveFile } from "../download/retrieve-file.ts";
import { hashFile } from "../fs/local-files.ts";
import { sanitize } from "../output/terminal-text.ts";
import { homeFolder } from "../profile/app-folders.ts";
import type { Session } from "../session.ts";
import { readRemotesOf, warnIfCold } from "../stored-files/cold-warning.ts";
import { presentReplicas, replicasText, waitForReplicas } from "../stored-files/replica-status.ts";
import { depositFile } from "../upload/deposit-file.ts";
import { withRecords } from "../upload/remote-records.ts";
import { chooseFile } from "./choose-file.ts";

/** Limits the wait for replicas, because a node that is down never creates its replica. */
const waitMs = 10_000;

/** Prompts for a path, a name and a replica count, shows the file's size and hash, and deposits it. */
export async function depositOne(session: Session): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const { menu } = texts;
  const { input } = await texts.prompts();
  const typed = await input({
    message: menu.path,
    validate: async (text) =>
      text === "" || (await stat(parseTypedPath(text)).catch(() => undefined))?.isFile() === true || menu.noFile,
  });
  if (typed === "") return;
  const path = parseTypedPath(typed);
  const name = await input({ message: menu.name, default: basename(path) });
  const replicas = await promptReplicaCount(session, name);
  const { size: sizeBytes } = await stat(path);
  output.note(menu.sizeAndHash(sizeText(sizeBytes, texts.locale), await hashFile(path, signal)));
  const progress = await output.openProgress(1, sizeBytes);
  for await (const entry of withRecords(session, [{ path, name, sizeBytes }])) {
    const result = await depositFile(session, entry, { replicas, waitMs }, progress.start(name));
    output.result(result, `${texts.outcomes[result.outcome]}  ${name}  ${replicasText(result, texts)}`);
  }
}

/** Prompts for one of the client's files and for where to save it, and downloads it. */
export async function retrieveOne(session: Session): Promise<void> {
  const { output } = session;
  const { texts } = output;
  const name = await chooseFile(session);
  if (name === undefined) return;
  const destination = await promptDestination(session, name);
  if (destination === undefined) return;
  const { path } = destination;
  const progress = await output.openProgress(1, undefined);
  const { size, isNew } = await retrieveFile(session, destination, undefined, progress.start(name));
  const outcome = texts.outcomes[isNew ? "retrieved" : "unchanged"];
  output.result({ name, path, size }, `${outcome}  ${path}  ${sizeText(size, texts.locale)}`);
}

/** Prompts for a path or a folder. Returns undefined if a file is there, and the user keeps it. */
async function promptDestination({ output }: Session, name: string): Promise<Destination | undefined> {
  const { menu, prompts } = output.texts;
  const { input, confirm } = await prompts();
  const suggested = sanitize(`./${posix.basename(name)}`, process.stdout);
  const typed = await input({ message: menu.saveTo, default: suggested });
  // The suggestion comes from the cluster, so it does not get the trust of a path that the user has typed.
  const chosen = typed === suggested ? undefined : parseTypedPath(typed) || undefined;
  const destination = await destinationFor(name, name, chosen === "-" ? "./-" : chosen, false);
  const { path } = destination;
  if (path === undefined || (await statTargetFile(path)) === undefined) return destination;
  const message = sanitize(menu.overwrite(path), process.stdout);
  return (await confirm({ message, default: false })) ? destination : undefined;
}

/** Prompts for one of the client's files and a replica count, and shows the progress of replication. */
export async function changeReplicaCount(session: Session): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const name = await chooseFile(session);
  if (name === undefined) return;
  const { replicas: before, size } = await session.client().stat(name, { signal });
  const replicas = await promptReplicaCount(session, name, before);
  const record = await session.client().edit(name, { replicas }, { signal });
  const progress = await output.openProgress(1, size);
  const replicated = await waitForReplicas(session, record, progress.start(name), waitMs);
  output.result(replicated, `${name}  ${replicasText(replicated, texts)}`);
}

/** Lists all of the client's files with their sizes and replica counts. */
export async function listAll(session: Session): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const rows: string[][] = [];
  const onPartial = () => session.reportPartial("", {}, { mayFail: false });
  for await (const record of session.client().list({ signal, onPartial }))
    rows.push([sizeText(record.size, texts.locale), `${presentReplicas(record)}/${record.replicas}`, record.name]);
  if (rows.length === 0) return output.note(texts.menu.nothing);
  const { fields, columns, menu } = texts;
  output.result({}, await output.table([fields.size, columns.replicas, menu.name], rows));
}

/** Prompts for a count between 1 and the number of nodes that can store replicas, plus one for the file's remote. */
async function promptReplicaCount(session: Session, name: string, current?: number): Promise<number> {
  const { output, signal } = session;
  const { menu, joining, prompts } = output.texts;
  const { nodes } = await session.client().cluster({ signal });
  const remotes = await readRemotesOf(session, [name]);
  const maxReplicas = nodes.filter(({ membership }) => membership !== "leaving").length + Math.min(1, remotes.length);
  const text = await (await prompts()).input({
    message: menu.replicas,
    default: String(current ?? Math.min(2, maxReplicas)),
    validate: (typed) => {
      if (!/^\d+$/.test(typed) || Number(typed) < 1) return menu.invalidReplicas;
      return Number(typed) <= maxReplicas || menu.tooFewServers(maxReplicas, joining.menu.invite, joining.menu.join);
    },
  });
  await warnIfCold(session, Number(text), [name]);
  return Number(text);
}

/**
 * Parses a path that was typed or dragged into a terminal: expands `~`, and removes shell quotes or backslash escapes.
 */
export function parseTypedPath(text: string): string {
  const [, , quoted] = /^(['"])(.*)\1$/.exec(text.trim()) ?? [];
  const path = (quoted ?? text.trim()).replace(/^~(?=$|\/)/, homeFolder());
  return quoted !== undefined || existsSync(path) ? path : path.replaceAll(/\\(.)/g, "$1");
}
