import type { Command } from "commander";
import { DepositoProblem, type PublicFolderJson, type Publishing } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import { toFolderPrefix, withCommonOptions } from "../../options/common-options.ts";
import type { OptionScope } from "../../options/option-rules.ts";
import type { Output } from "../../output/output.ts";
import { shellQuote } from "../../output/shell-quote.ts";
import { isForbidden } from "../../remote/resolve-name.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";

interface PublishOptions extends CommonOptions {
  readonly as?: string;
  readonly list?: boolean;
  readonly index?: string;
  readonly error?: string;
}

const folderScope: OptionScope = { description: "publishing a folder", includes: (folders) => folders.length > 0 };

export function addPublish(program: Command): void {
  withCommonOptions(
    program
      .command("publish [folder]")
      .summary("let everyone read a folder, or list what everyone may read")
      .description(
        "Lets everyone read the files of a folder, and prints where. It needs a node that speaks S3.\n" +
          "  deposito publish site/ --index index.html --error 404.html\n" +
          "Without a folder: lists those that are public.",
      )
      .option("--as <name>", "its public name; left out: that of the folder")
      .option("--list", "everyone may list the names, too; without a folder: list the public folders")
      .option("--index <file>", "what is shown of a folder, such as index.html")
      .option("--error <file>", "what is shown in place of a missing file, such as 404.html"),
    {
      "--as": { only: folderScope },
      "--index": { only: folderScope },
      "--error": { only: folderScope },
      "--list": "always",
    },
  ).action((folder: string | undefined, options: PublishOptions) =>
    inSession(options, async (session) => {
      const { output, signal } = session;
      const client = session.client();
      if (folder === undefined) {
        const folders = await client.publicFolders({ signal });
        if (output.isJson) for (const entry of folders) output.result(entry, "");
        else output.result(folders, await tableOf(folders.filter(isPublic), output));
        return;
      }
      const { as: name, list, index: indexPage, error: errorPage } = options;
      const settings: Publishing = { name, list, indexPage, errorPage };
      const publication = await client.publish(requireFolder(folder), settings, { signal }).catch((error: unknown) => {
        if (name !== undefined || !isBadName(error)) throw error;
        throw new CommandError("failed", output.texts.invalidPublicName(folder), output.texts.invalidPublicNameHint);
      });
      output.result(publication, publication.url ?? publication.name);
      if (publication.url === null) output.note("No node speaks S3, so nobody can ask for it yet.");
    }),
  );
}

export function addUnpublish(program: Command): void {
  withCommonOptions(
    program
      .command("unpublish <folder>")
      .summary("show a folder to nobody else any more")
      .description(
        "Ends what everyone may do in a folder and the folders in it, by the ACLs of S3, too. Their public names are free again.\n" +
          "It is refused while a folder above makes files in it public.",
      ),
  ).action((typedFolder: string, options: CommonOptions) =>
    inSession(options, (session) => unpublish(session, requireFolder(typedFolder))),
  );
}

async function unpublish(session: Session, folder: string): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const client = session.client();
  const published = async () => (await client.publicFolders({ signal })).filter(isPublic);
  const before = (await published()).map((entry) => entry.folder);
  await client.unpublish(folder, { signal }).catch((error: unknown) => {
    if (!(error instanceof DepositoProblem) || !isForbidden(error)) throw error;
    const parent = before.findLast(
      (entry) => entry !== folder && folder.startsWith(entry) && error.detail.includes(entry),
    );
    throw parent === undefined
      ? error
      : new CommandError("refused", error.detail, texts.unpublishParentHint(shellQuote(parent)));
  });
  // A node of an earlier release ends only the folder's own publication, and does not refuse.
  const remaining = (await published())
    .filter((entry) => entry.folder.startsWith(folder) || (entry.files === "all" && folder.startsWith(entry.folder)))
    .map((entry) => entry.folder);
  const ended = before.filter((entry) => entry !== folder && entry.startsWith(folder) && !remaining.includes(entry));
  const wasPublic = before.some((entry) => entry.startsWith(folder) || folder.startsWith(entry));
  // A mistyped folder must not look like a success while the intended one stays public.
  const lines = wasPublic
    ? [folder, ...ended.map(texts.unpublishedSubfolder)]
    : [texts.nothingWasPublic(folder), ...before.map(texts.stillPublic)];
  output.result({ folder, published: false, ended, wasPublic }, lines);
  for (const entry of remaining)
    session.fail(new CommandError("conflict", texts.stillPublic(entry), texts.unpublishParentHint(shellQuote(entry))));
}

function isBadName(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "invalid-body" && error.detail.startsWith("name:");
}

/** @throws {CommandError} `usage` */
function requireFolder(text: string): string {
  const folder = toFolderPrefix(text);
  if (folder !== "") return folder;
  throw new CommandError("usage", "all files cannot be public at once", "name a folder: deposito publish photos/");
}

/** S3's settings of a website stay when its policy has gone. */
function isPublic({ files, list }: PublicFolderJson): boolean {
  return files !== "none" || list;
}

function tableOf(folders: readonly PublicFolderJson[], output: Output): Promise<readonly string[]> {
  const { columns, publicAccess: reads } = output.texts;
  return output.table(
    [columns.folder, columns.address, reads.title],
    folders.map(({ folder, name, url, files, list }) => [
      folder,
      url ?? name,
      [reads[files], ...(list ? [reads.list] : [])].join(", "),
    ]),
  );
}
