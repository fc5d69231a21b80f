/**
 * The folder that `deposito export` fills. It never replaces a file, so no name can overwrite another, even on a disk
 * that ignores case.
 */

import * as fs from "node:fs";
import { dirname, resolve } from "node:path";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { DepositoError } from "../../node/base/errors.ts";
import type { ExportedFile, ExportTarget } from "../../node/server/server.ts";
import { CommandError } from "../errors/command-error.ts";
import { isSystemError } from "../errors/describe-error.ts";
import { fromSourceMetadata } from "../fs/fs-attributes.ts";
import { localPath } from "../fs/local-path.ts";
import { cleanUpPartials, newPartialPath } from "../fs/partial-files.ts";
import { isWithin } from "../profile/app-paths.ts";
import { realPathOf, requireWritable } from "./download-target.ts";
import { applyFsAttributes, makeFolders } from "./download-writer.ts";
import { WriteThread } from "./write-thread.ts";

type Bytes = Parameters<ExportTarget["save"]>[1];

interface ExportFolderOptions {
  readonly to: string;
  /** Whether `to` is the path of the only file. */
  readonly isOneFile: boolean;
  /** The folders that must stay unchanged. */
  readonly sources: readonly string[];
  readonly onFailure: (line: string, file: Pick<ExportedFile, "name" | "clientId">) => void;
}

const chunkBytes = 1 << 20;
/** Every further file would fail too. */
const fatalCodes = ["ENOSPC", "EDQUOT", "EROFS"];

export class ExportFolder implements ExportTarget {
  readonly counts = { selected: 0, saved: 0, savedBytes: 0, present: 0, failed: 0 };
  readonly root: string;
  readonly #options: ExportFolderOptions;
  /** By identity, because a link or a second mount gives a source another path. */
  readonly #sources: ReadonlyMap<string | undefined, string>;
  /** The prepared folders that contain the latest file. */
  #entered: readonly string[] = [];
  #thread: WriteThread | undefined;

  /** @throws {CommandError} if the target is inside a source */
  constructor(options: ExportFolderOptions) {
    this.#options = options;
    this.root = resolve(options.isOneFile ? dirname(options.to) : options.to);
    this.#sources = new Map(options.sources.map((path) => [identityOf(path) ?? "", path]));
    this.#requireOutsideSources(this.root);
  }

  /** A new folder is private, like the store whose files it gets. */
  async create(): Promise<void> {
    if ((await makeFolders(this.root)) !== undefined)
      await applyFsAttributes(this.root, { mode: "0700", modifiedMs: undefined });
  }

  async prepare(file: ExportedFile, matches: (bytes: Bytes) => Promise<boolean>): ReturnType<ExportTarget["prepare"]> {
    const { name, sizeBytes } = file;
    this.counts.selected += 1;
    const path = this.#pathOf(file);
    if (name.endsWith("/") && !this.#options.isOneFile) {
      if (sizeBytes > 0) throw new CommandError("failed", "its name ends with /, but it is not empty");
      await this.#enter(path);
      return "done";
    }
    await this.#enter(dirname(path));
    const existing = fs.lstatSync(path, { throwIfNoEntry: false });
    // `a//b` gets the path `a/b` only if no file has that very name.
    if (existing === undefined) return name.includes("//") ? "last" : "first";
    if (!existing.isFile() || existing.size !== sizeBytes || !(await matches(bytesOf(path, sizeBytes))))
      throw new CommandError("conflict", `${existing.isDirectory() ? "a folder" : "another file"} is at ${path}`);
    this.counts.present += 1;
    return "done";
  }

  save(file: ExportedFile, bytes: Bytes): Promise<void> {
    const path = this.#pathOf(file);
    const { modifiedMs, mode } = fromSourceMetadata(file);
    const newFile = { path, part: newPartialPath(dirname(path)), modifiedMs: modifiedMs ?? file.modifiedMs, mode };
    this.#thread ??= new WriteThread();
    return this.#thread.write(newFile, bytes, (error) => {
      if (error !== undefined) return this.fail(file, error);
      this.counts.saved += 1;
      this.counts.savedBytes += file.sizeBytes;
    });
  }

  async close(): Promise<void> {
    await this.#thread?.close();
  }

  fail({ name, clientId }: ExportedFile, error: unknown): void {
    const isLocal = error instanceof CommandError || (isSystemError(error) && !fatalCodes.includes(error.code ?? ""));
    if (!isLocal && !(error instanceof DepositoError)) throw error;
    this.counts.failed += 1;
    const [folder, client] = clientId === undefined ? ["", ""] : [`${clientId}/`, `--client ${clientId} `];
    const hint = isLocal ? `. To save it elsewhere, use ${client}--file ${shellQuote(name)} --to PATH` : "";
    this.#options.onFailure(`${folder}${name}: ${(error as Error).message}${hint}`, { name, clientId });
  }

  #pathOf({ name, clientId = "" }: ExportedFile): string {
    const { to, isOneFile } = this.#options;
    return isOneFile ? resolve(to) : resolve(this.root, clientId, localPath(name, name));
  }

  async #enter(folder: string): Promise<void> {
    if (this.#entered.includes(folder)) return;
    requireWritable({ folder: this.root, links: "inside" }, folder);
    this.#requireOutsideSources(folder);
    if ((await makeFolders(folder)) === undefined) await cleanUpPartials(folder);
    this.#entered = [...this.#entered.filter((parent) => isWithin(parent, folder)), folder];
  }

  #requireOutsideSources(folder: string): void {
    for (let path = folder; ; path = dirname(path)) {
      path = realPathOf(path) ?? path;
      const source = this.#sources.get(identityOf(path));
      if (source !== undefined)
        throw new CommandError("usage", `${folder} is inside the source ${source}`, "choose another folder with --to");
      if (path === dirname(path)) return;
    }
  }
}

function bytesOf(path: string, sizeBytes: number): Bytes {
  return sizeBytes <= chunkBytes ? [fs.readFileSync(path)] : fs.createReadStream(path, { highWaterMark: chunkBytes });
}

function identityOf(path: string): string | undefined {
  if (!fs.existsSync(path)) return undefined;
  const { dev, ino } = fs.statSync(path, { bigint: true });
  return `${dev}:${ino}`;
}
