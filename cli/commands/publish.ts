import type { Command } from "commander";
import { DepositoProblem, type PublicFolderJson, type Publishing } from "../../client/index.ts";
import { CommandError } from "../command-error.ts";
import { isForbidden } from "../found-name.ts";
import type { Scope } from "../option-rules.ts";
import { inFolder, withCommonOptions } from "../options.ts";
import type { Output } from "../output.ts";
import { type CommonOptions, inSession, type Session } from "../session.ts";
import { shellWord } from "../shell-word.ts";

interface PublishOptions extends CommonOptions {
  readonly as?: string;
  readonly list?: boolean;
  readonly index?: string;
  readonly error?: string;
}

const aFolder: Scope = { description: "publishing a folder", includes: (folders) => folders.length > 0 };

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
    { "--as": { only: aFolder }, "--index": { only: aFolder }, "--error": { only: aFolder }, "--list": "always" },
  ).action((folder: string | undefined, options: PublishOptions) =>
    inSession(options, async (session) => {
      const { output, signal } = session;
      const client = session.client();
      if (folder === undefined) {
        const folders = await client.publicFolders({ signal });
        if (output.isJson) for (const each of folders) output.result(each, "");
        else output.result(folders, await tableOf(folders.filter(isPublic), output));
        return;
      }
      const { as: name, list, index: indexPage, error: errorPage } = options;
      const terms: Publishing = { name, list, indexPage, errorPage };
      const made = await client.publish(requireFolder(folder), terms, { signal }).catch((error: unknown) => {
        if (name !== undefined || !isBadName(error)) throw error;
        throw new CommandError("failed", output.texts.noPublicName(folder), output.texts.noPublicNameHint);
      });
      output.result(made, made.url ?? made.name);
      if (made.url === null) output.note("No node speaks S3, so nobody can ask for it yet.");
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
  ).action((given: string, options: CommonOptions) =>
    inSession(options, (session) => unpublish(session, requireFolder(given))),
  );
}

async function unpublish(session: Session, folder: string): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const client = session.client();
  const published = async () => (await client.publicFolders({ signal })).filter(isPublic);
  const before = (await published()).map((each) => each.folder);
  await client.unpublish(folder, { signal }).catch((error: unknown) => {
    if (!(error instanceof DepositoProblem) || !isForbidden(error)) throw error;
    const above = before.findLast((each) => each !== folder && folder.startsWith(each) && error.detail.includes(each));
    throw above === undefined
      ? error
      : new CommandError("refused", error.detail, texts.unpublishAbove(shellWord(above)));
  });
  // A node of an earlier release ends only the folder's own publication, and does not refuse.
  const left = (await published())
    .filter((each) => each.folder.startsWith(folder) || (each.files === "all" && folder.startsWith(each.folder)))
    .map((each) => each.folder);
  const ended = before.filter((each) => each !== folder && each.startsWith(folder) && !left.includes(each));
  const wasPublic = before.some((each) => each.startsWith(folder) || folder.startsWith(each));
  // A mistyped folder must not look like a success while the intended one stays public.
  const lines = wasPublic
    ? [folder, ...ended.map(texts.unpublishedBelow)]
    : [texts.nothingWasPublic(folder), ...before.map(texts.stillPublic)];
  output.result({ folder, published: false, ended, wasPublic }, lines);
  for (const each of left)
    session.fail(new CommandError("conflict", texts.stillPublic(each), texts.unpublishAbove(shellWord(each))));
}

function isBadName(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "invalid-body" && error.detail.startsWith("name:");
}

/** @throws {CommandError} `usage` */
function requireFolder(text: string): string {
  const folder = inFolder(text);
  if (folder !== "") return folder;
  throw new CommandError("usage", "all files cannot be public at once", "name a folder: deposito publish photos/");
}

/** S3's settings of a website stay when its policy has gone. */
function isPublic({ files, list }: PublicFolderJson): boolean {
  return files !== "none" || list;
}

function tableOf(folders: readonly PublicFolderJson[], output: Output): Promise<readonly string[]> {
  const { columns, everyoneReads: reads } = output.texts;
  return output.table(
    [columns.folder, columns.address, reads.title],
    folders.map(({ folder, name, url, files, list }) => [
      folder,
      url ?? name,
      [reads[files], ...(list ? [reads.list] : [])].join(", "),
    ]),
  );
}
