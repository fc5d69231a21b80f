/** What `deposito share` does for folders: makes, lists and ends their links. */

import { isOnThisMachine } from "../../../client/base/this-machine.ts";
import { timeText } from "../../../client/display/format.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { Session } from "../../session.ts";
import { findSimilarName, isForbidden } from "../../stored-files/resolve-name.ts";
import { isBucket } from "../../stored-files/top-level.ts";

export interface FolderLinkOptions {
  /** In seconds. */
  readonly expires: number;
  readonly upload?: true;
  readonly limit?: number;
}

export async function shareFolder(session: Session, typed: string, options: FolderLinkOptions): Promise<void> {
  const { output, signal } = session;
  const { folderLinks: texts, locale } = output.texts;
  if (typed === "/" || typed === ".") throw new CommandError("usage", texts.allFiles, texts.allFilesHint);
  const kind = options.upload ? "upload" : "view";
  const folder = await (kind === "view" ? existingFolder : folderInBucket)(session, typed);
  const { folderLinks } = session.client();
  const request = { folder, kind, expiresInSeconds: options.expires, limitBytes: options.limit } as const;
  const link = await folderLinks.create(request, { signal });
  output.result(link, link.url);
  const until = timeText(link.expiresAt);
  output.note(
    link.limitBytes === undefined
      ? texts.viewUntil(folder, until)
      : texts.uploadUntil(folder, until, sizeText(link.limitBytes, locale)),
  );
  output.note(texts.shownOnce(link.id));
  if (isOnThisMachine(link.url)) output.note(texts.onlyThisMachine);
}

/** A mistyped name would give a link to nothing, which later shows whatever gets that name. */
async function existingFolder(session: Session, typed: string): Promise<string> {
  const folder = await findFolder(session, typed);
  if (folder !== undefined) return folder;
  const { folderLinks: texts } = session.output.texts;
  throw new CommandError("notFound", texts.noSuchFolder(typed), texts.noSuchFolderHint);
}

/** The folder may be new. A new bucket would not get the trash and the other settings that its owner expects. */
async function folderInBucket(session: Session, typed: string): Promise<string> {
  const bucket = typed.slice(0, typed.indexOf("/"));
  try {
    const folder = await findFolder(session, typed);
    if (folder !== undefined || (await findFolder(session, `${bucket}/`)) !== undefined) return folder ?? typed;
  } catch (error) {
    // The maker of such a link need not have the right to list.
    if (isForbidden(error)) return typed;
    throw error;
  }
  const { folderLinks: texts } = session.output.texts;
  throw new CommandError("notFound", texts.noSuchBucket(bucket), texts.noSuchBucketHint(shellQuote(bucket)));
}

async function findFolder(session: Session, typed: string): Promise<string | undefined> {
  return (await findSimilarName(session, typed)) ?? ((await isBucket(session, typed)) ? typed : undefined);
}

/** An empty `folder` lists all links. */
export async function listLinks(session: Session, folder: string): Promise<void> {
  const { output, signal } = session;
  const { folderLinks: texts, locale } = output.texts;
  const links = await session.client().folderLinks.list({ folder: folder || undefined, signal });
  await output.list(links, ({ limitBytes, receivedBytes = 0, ...link }) => ({
    link: link.id,
    kind: texts.kinds[link.kind],
    folder: link.folder,
    madeBy: link.madeBy,
    ends: timeText(link.expiresAt),
    lastUsed: link.lastUsedAt && timeText(link.lastUsedAt),
    received:
      limitBytes === undefined ? null : texts.received(sizeText(receivedBytes, locale), sizeText(limitBytes, locale)),
  }));
  if (links.length === 0) output.note(folder === "" ? texts.none : texts.noneIn(folder));
  output.note(texts.filesNotListed);
}

/** Only the id is sent and printed, so that a URL's secret reaches no log. */
export async function endLink(session: Session, idOrUrl: string): Promise<void> {
  const { output, signal } = session;
  const { folderLinks: texts } = output.texts;
  const [, id] = /^(?:[^#]*(?:#|%23)\/link\/)?([\w-]+)(?:\.[\w-].*)?$/.exec(idOrUrl.trim()) ?? [];
  if (id === undefined) throw new CommandError("usage", texts.notFolderLink, texts.notFolderLinkHint);
  session.useHints({ "key-not-found": texts.notFolderLinkHint });
  await session.client().folderLinks.end(id, { signal });
  output.result({ id, ended: true }, texts.ended(id));
}
