/** `deposito publish` and `deposito unpublish`: turn anonymous read access to a folder on and off. */

import type { Command } from "commander";
import { encodeName } from "../../../client/base/names.ts";
import { isS3Guessed } from "../../../client/connection/s3-address.ts";
import { describePublicParts, isAnyPartPublic, publicPartOf } from "../../../client/display/public-parts.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { DepositoProblem, type PublishOptions as Publication, type PublicFolderJson } from "../../../client/index.ts";
import { publicationList, publicationsAround, readAll } from "../../../client/operations/lists.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { toFolderPrefix } from "../../options/common-options.ts";
import type { OptionScope } from "../../options/option-rules.ts";
import { type SearchOptions, searchOption } from "../../options/search-option.ts";
import type { Session } from "../../session.ts";
import { isForbidden } from "../../stored-files/resolve-name.ts";

interface PublishOptions extends SearchOptions {
  readonly as?: string;
  readonly list?: boolean;
  readonly index?: string;
  readonly error?: string;
}

const listScope: OptionScope = {
  description: "listing the public folders",
  includes: (folders) => folders.length === 0,
};
const folderScope: OptionScope = { description: "publishing a folder", includes: (folders) => folders.length > 0 };

export function addPublish(program: Command): void {
  clusterCommand(
    program
      .command("publish [folder]")
      .summary("make a folder public, or list the public folders")
      .description(
        "Lets anyone read the files in a folder, and prints its URL. If that shows no page, a terminal gets " +
          "a file's link instead. Requires a node with S3 enabled.\n" +
          "  deposito publish site/ --index index.html --error 404.html\n" +
          "Without a folder, lists the public folders.",
      )
      .option("--as <name>", "the public name (default: the folder's name)")
      .option("--list", "also let anyone list the file names; without a folder, list the public folders")
      .option("--index <file>", "the page to serve for a folder, such as index.html")
      .option("--error <file>", "the page to serve for a missing file, such as 404.html")
      .option("-f, --force", "publish the folder even if guests upload to it through a link")
      .addOption(searchOption("public folders whose name")),
    {
      "--as": { only: folderScope },
      "--index": { only: folderScope },
      "--error": { only: folderScope },
      "--force": { only: folderScope },
      "--list": "always",
      "--search": { only: listScope },
    },
  ).run(async (session, folder: string | undefined, options: PublishOptions) => {
    const { output, signal } = session;
    const client = session.client();
    if (folder === undefined) {
      const folders = await readAll(publicationList(client), { search: options.search, signal });
      if (output.isJson) for (const entry of folders) output.result(entry, "");
      else output.result(folders, await tableOf(session, folders.filter(isAnyPartPublic)));
      const hasBareUrl = folders.some((entry) => isAnyPartPublic(entry) && entry.url !== null && !hasFrontPage(entry));
      if (hasBareUrl && !process.stdout.isTTY) output.note(output.texts.publishing.noPage);
      return;
    }
    const { as: name, list, index: indexPage, error: errorPage } = options;
    const settings: Publication = { name, list, indexPage, errorPage };
    const publication = await client.publish(requireFolder(folder), settings, { signal }).catch((error: unknown) => {
      if (name !== undefined || !isBadName(error)) throw error;
      throw new CommandError("failed", output.texts.invalidPublicName(folder), output.texts.invalidPublicNameHint);
    });
    const { publishing } = output.texts;
    const address = output.isJson ? "" : await describeAddress(session, publication);
    output.result(publication, address);
    if (publication.url === null) output.note(publishing.noS3);
    else if (!hasFrontPage(publication))
      output.note(process.stdout.isTTY ? publishing.noFrontPage(publication.folder) : publishing.noPage);
    if (publication.url !== null && (await isAddressGuessed(session))) output.note(publishing.guessedAddress);
  });
}

export function addUnpublish(program: Command): void {
  clusterCommand(
    program
      .command("unpublish <folder>")
      .summary("make a public folder private again")
      .description(
        "Revokes public access to a folder and its subfolders, including access granted by S3 ACLs, and releases their public names.\n" +
          "Fails if a parent folder still makes these files public.",
      ),
  ).run((session, typedFolder: string) => unpublish(session, requireFolder(typedFolder)));
}

async function unpublish(session: Session, folder: string): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const client = session.client();
  const published = async (around: string) =>
    (await publicationsAround(client, [around], { signal })).filter(isAnyPartPublic);
  const publications = await published(folder);
  const before = publications.map((entry) => entry.folder);
  await client.unpublish(folder, { signal }).catch((error: unknown) => {
    if (!(error instanceof DepositoProblem) || !isForbidden(error)) throw error;
    const parent = before.findLast(
      (entry) => entry !== folder && folder.startsWith(entry) && error.detail.includes(entry),
    );
    throw parent === undefined
      ? error
      : new CommandError("refused", error.detail, texts.unpublishParentHint(shellQuote(parent)));
  });
  const ended = before.filter((entry) => entry !== folder && entry.startsWith(folder));
  const wasPublic = publications.some((entry) => publicPartOf(entry, folder) !== undefined);
  // A mistyped folder must not look like a success while the intended one stays public.
  const lines = wasPublic
    ? [folder, ...ended.map(texts.unpublishedSubfolder)]
    : [texts.nothingWasPublic(folder), ...(await published("")).map((entry) => texts.stillPublic(entry.folder))];
  output.result({ folder, published: false, ended, wasPublic }, lines);
}

function isBadName(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "invalid-body" && error.detail.startsWith("name:");
}

/** @throws {CommandError} `usage` */
function requireFolder(text: string): string {
  const folder = toFolderPrefix(text);
  if (folder !== "") return folder;
  throw new CommandError("usage", "the root folder cannot be published", "name a folder: deposito publish photos/");
}

/** The folder is public by now, so a failure here must not make the command look failed. */
async function isAddressGuessed(session: Session): Promise<boolean> {
  const status = await session
    .client()
    .cluster({ signal: session.signal })
    .catch(() => undefined);
  return status !== undefined && session.endpoints.every((endpoint) => isS3Guessed(status, endpoint));
}

/** Whether the folder's own URL shows anything. */
function hasFrontPage({ frontPage }: PublicFolderJson): boolean {
  return frontPage !== "none";
}

/** A program gets the folder's URL, to which it can append names. A person gets a link that works, or the public name. */
async function describeAddress(session: Session, publication: PublicFolderJson): Promise<string> {
  const { folder, name, url, files } = publication;
  if (url !== null && (!process.stdout.isTTY || hasFrontPage(publication))) return url;
  if (url === null || files !== "all") return name;
  // The folder is public whether or not the caller can list it.
  const page = await session
    .client()
    .page({ prefix: folder, limit: maxExamples, signal: session.signal })
    .catch(() => undefined);
  const example = page?.records.find((record) => !record.name.endsWith("/"));
  if (example === undefined) return name;
  return session.output.texts.publishing.example(name, url + encodeName(example.name.slice(folder.length)));
}

/** Enough to get past the markers of a few empty folders. */
const maxExamples = 20;

async function tableOf(session: Session, folders: readonly PublicFolderJson[]): Promise<readonly string[]> {
  const { columns, publicAccess: reads } = session.output.texts;
  const rows: string[][] = [];
  for (const entry of folders)
    rows.push([entry.folder, await describeAddress(session, entry), describePublicParts(entry, reads)]);
  return await session.output.table([columns.folder, columns.address, reads.title], rows);
}
