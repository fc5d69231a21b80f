/** What `rm --forever` does with histories. */
import type { FileVersion } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import { lockText } from "../../output/lock-text.ts";
import { isForbidden, unlessNotFound } from "../../remote/resolve-name.ts";
import type { Session } from "../../session.ts";
import { AdaptiveConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";

interface PurgeScope {
  /** The newest version that the user was asked about. */
  readonly confirmedUpTo: number;
  /** Names whose files this command has removed, and reported. */
  readonly removed?: ReadonlySet<string>;
}

/** Deletes the histories in a folder after its files. `isEmptied`: no file stays. */
export async function purgeFolder(
  session: Session,
  prefix: string,
  purge: PurgeScope & { readonly isEmptied: boolean },
): Promise<void> {
  const { output, signal } = session;
  const { versions } = session.client();
  const unreported = new Set<string>();
  let isAllConfirmed = purge.isEmptied;
  for await (const { name, version } of versions.list({ prefix, signal })) {
    if (version > purge.confirmedUpTo) isAllConfirmed = false;
    if (purge.removed?.has(name) !== true) unreported.add(name);
  }
  // A purge of the prefix would take the histories of the files that stay, and versions that nobody confirmed.
  if (!isAllConfirmed) return await purgeNames(session, versions.list({ prefix, signal }), purge);
  const { locked } = await versions.purge({ prefix, signal });
  if (locked > 0) {
    session.setExitReason("refused");
    for await (const version of versions.list({ prefix, signal })) {
      if (version.lockedUntil === undefined) continue;
      const { texts } = output;
      const subject = texts.versionOf(version.name, version.version);
      session.fail(
        new CommandError("refused", texts.lockedNotRemoved(subject, lockText(version, texts) ?? texts.locked)),
      );
      unreported.delete(version.name);
    }
  }
  for (const name of unreported) reportRemoved(session, name);
}

/** Deletes the histories of those names that have no file, with a request for each. `versions`: by name, the newest first. */
export async function purgeNames(
  session: Session,
  versions: AsyncIterable<FileVersion>,
  { confirmedUpTo, removed }: PurgeScope,
): Promise<void> {
  const { signal } = session;
  async function* newestOfEach(): AsyncGenerator<FileVersion> {
    let last: string | undefined;
    for await (const version of versions) {
      if (version.name !== last) yield version;
      last = version.name;
    }
  }
  await inParallel(newestOfEach(), new AdaptiveConcurrency(), ({ name, version }) =>
    session.attempt(name, async () => {
      if ((await unlessNotFound(session.client().stat(name, { signal }))) !== undefined) return;
      if (version > confirmedUpTo) throw concurrentChangeError({ name });
      const isPurged = await unlessNotFound(removeVersions(session, name));
      if (isPurged === true && removed?.has(name) !== true) reportRemoved(session, name);
    }),
  );
}

/** False: some are locked. That is reported here, because a 403 that is thrown stops the command. */
export async function removeVersions(session: Session, name: string): Promise<boolean> {
  try {
    await session.client().versions.remove(name, { signal: session.signal });
    return true;
  } catch (error) {
    if (!isForbidden(error)) throw error;
    session.fail(error, name);
    return false;
  }
}

export function concurrentChangeError({ name }: { readonly name: string }): CommandError {
  return new CommandError("conflict", `${name} was replaced meanwhile, and stays`, "the same command removes it now");
}

function reportRemoved({ output }: Session, name: string): void {
  output.result({ name, outcome: "removed" }, `${output.texts.outcomes.removed}  ${name}`);
}
