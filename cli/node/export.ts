/** Runs `deposito export`, and prints what it has saved and what it could not. */

import { counted } from "../../client/display/counted.ts";
import { sizeText } from "../../client/display/sizes.ts";
import { expandDirectories, exportFiles, type Selection } from "../../node/server/server.ts";
import { ExportFolder } from "../download/export-folder.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Output } from "../output/output.ts";
import { type RemoteRestoreFlags, readRemoteSource } from "./remote-restore.ts";
import { warn } from "./warn.ts";

export interface ExportOptions extends Selection, Partial<RemoteRestoreFlags> {
  readonly to: string;
  readonly secrets?: string;
}

export async function runExport(patterns: readonly string[], options: ExportOptions, output: Output): Promise<void> {
  const clearLine = process.stderr.isTTY && !output.isJson ? "\r\x1b[K" : "";
  /** The output, once the line of progress is out of its way. */
  const cleared = () => {
    if (clearLine !== "") process.stderr.write(clearLine);
    return output;
  };
  const { to, fromRemote, secrets, file } = options;
  const directories = expandDirectories(patterns);
  const target = new ExportFolder({
    to,
    isOneFile: file !== undefined,
    // A remote may be a folder.
    sources: fromRemote === undefined ? directories : [fromRemote],
    onFailure: (line, { name, clientId }) =>
      cleared().warning({ warning: "notSaved", name, clientId }, line, [`not saved: ${line}`]),
  });
  await target.create();
  const { counts } = target;
  const savedText = () => `saved ${counted(counts.saved, "file")} with ${sizeText(counts.savedBytes, "en")}`;
  using _progress =
    clearLine !== ""
      ? setInterval(() => process.stderr.write(`${clearLine}found ${counts.selected}, ${savedText()}\r`), 500)
      : undefined;
  let doubts = 0;
  const doubt = (line: string) => {
    doubts += 1;
    warn(cleared(), { warning: "doubt" }, line);
  };
  let point: object = { backupId: null, madeAt: null, isPartial: null, newerBackups: null };
  let hasEnded = false;
  const wanted = file ?? options.prefix;
  try {
    await exportFiles({
      from:
        fromRemote === undefined
          ? directories
          : (variables, stop) => readRemoteSource({ ...options, fromRemote }, variables, stop, output),
      secrets,
      selection: options,
      target,
      writableFolder: target.root,
      report: { note: (line) => cleared().report([`note: ${line}`]), doubt, onBackup: (chosen) => (point = chosen) },
    });
    hasEnded = true;
  } finally {
    if (counts.selected > 0)
      cleared().report([`${to}: ${savedText()}${counts.present > 0 ? `; ${counts.present} already there` : ""}`]);
    const isComplete = hasEnded && counts.failed + doubts === 0 && (counts.selected > 0 || wanted === undefined);
    if (hasEnded || counts.selected > 0) output.summary({ to, ...point, ...counts, doubts, isComplete });
    // An error exits at once, which would cut off the names that a slow pipe has not taken yet.
    await new Promise((resolve) => process.stderr.write(clearLine, resolve));
  }
  if (counts.failed > 0) throw new CommandError("failed", `${counted(counts.failed, "file")} could not be saved`);
  if (doubts > 0) throw new CommandError("failed", "the export may be incomplete or outdated: see the warnings above");
  if (counts.selected > 0) return;
  if (wanted === undefined) return output.report(["there are no files"]);
  const hint = fromRemote && "if it was deleted, give --as-of a time at which it existed, such as 7d";
  throw new CommandError("notFound", `no file's name ${file === undefined ? "starts with" : "is"} ${wanted}`, hint);
}
