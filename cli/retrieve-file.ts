import { createWriteStream, fstatSync, type Stats } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { ByteRange, FileRecordJson, Progress } from "../client/index.ts";
import { CommandError } from "./command-error.ts";
import { continueFile, wholeFile } from "./continued-file.ts";
import { type DownloadTarget, requireWritable } from "./download-target.ts";
import { digestOf } from "./local-files.ts";
import { localPath } from "./local-name.ts";
import { LocalPlaces, makeFolders, setOwnFacts } from "./local-places.ts";
import { factsOfSource, type OwnFacts } from "./own-facts.ts";
import type { Transfer } from "./progress.ts";
import { lookAt } from "./quick-calls.ts";
import type { Session } from "./session.ts";
import { shellWord } from "./shell-word.ts";

type Source = Pick<FileRecordJson, "sourceModifiedAt" | "sourceMode">;

/** Where a file of the cluster goes; standard output if there is no path. */
export interface Destination {
  readonly name: string;
  readonly path: string | undefined;
  /** What `path` must not lead out of; left out: the current folder. */
  readonly target?: DownloadTarget | undefined;
  /** What the file is to have here besides its bytes, even if those are here already. Left out: new bytes get the file's own time. */
  readonly likeOf?: ((file: Source) => OwnFacts) | undefined;
  /** A file that is here with other bytes stays. */
  readonly sparesOther?: boolean | undefined;
  /** As the file was; left out: as it is now. */
  readonly version?: number | undefined;
  /** As a list had it: small files come together. */
  readonly listed?: (Pick<FileRecordJson, "size" | "sha256"> & Source) | undefined;
}

/**
 * `asked` is what the person typed: the file's name, or a prefix that it was found under. `output` is `--output`.
 * @throws {CommandError} as `localPath`
 */
export async function destinationFor(
  name: string,
  asked: string,
  output: string | undefined,
  isOneOfMany: boolean,
  copyLinks = false,
): Promise<Destination> {
  if (output === "-") return { name, path: undefined };
  const isFolder = async (path: string) => path.endsWith("/") || (await lookAt(path))?.isDirectory() === true;
  if (output !== undefined && !isOneOfMany && !(await isFolder(output))) return { name, path: output, target: "named" };
  // What lies under `photos/` comes as the folder `photos`, and `photos/cat.jpg` as `cat.jpg`.
  const typed = asked.replace(/\/+$/, "");
  const start = typed.lastIndexOf("/") + 1;
  const local = localPath(name, name.slice(start));
  const folder = join(output ?? ".", asked.endsWith("/") ? typed.slice(start) : "");
  const path = output === undefined ? local : join(output, local);
  return { name, path, target: { folder, links: copyLinks ? "all" : "inside" } };
}

export interface Retrieved {
  /** Of what was retrieved: the range, if one was given. */
  readonly size: number;
  /** Of the whole file. */
  readonly sha256: string;
  /** False where the same bytes were here already. */
  readonly isNew: boolean;
  /** Other bytes are here, and were spared. */
  readonly isSpared?: true;
}

/** Retrieves one file. Under its path there are either the old bytes or all of the new ones. `places` is for all that one command retrieves. */
export async function retrieveFile(
  session: Session,
  destination: Destination,
  range: ByteRange | undefined,
  transfer: Transfer,
  places = new LocalPlaces(),
): Promise<Retrieved> {
  const { name, path, target = currentFolder, likeOf = timeAlone, sparesOther = false, version, listed } = destination;
  const { signal } = session;
  const client = session.client();
  if (path !== undefined) requireWritable(target, path);
  if (path !== undefined && name.endsWith("/")) return await makeFolder(path, await client.stat(name, { signal }));
  const facts = path === undefined ? undefined : await whatIsThere(path);
  const here =
    path !== undefined && range === undefined && facts?.isFile() === true
      ? { size: facts.size, sha256: await digestOf(resolve(path), signal, facts.size) } // `-` alone is standard input
      : undefined;
  const isSparing = sparesOther && here !== undefined;
  const isWhole = range === undefined && version === undefined && !isSparing;
  const begun = path === undefined || !isWhole ? undefined : await places.takeBegun(path, facts);
  if (begun !== undefined && path !== undefined) {
    const continued = await continueFile(
      session,
      { name, path, likeOf, sha256: here?.sha256 },
      begun,
      transfer,
      places,
    );
    if (continued !== undefined) return { size: continued.size, sha256: continued.sha256, isNew: true };
  }
  // The list was read by this command: what it says held at a moment of it.
  if (here !== undefined && listed?.sha256 === here.sha256) return await keepHere(destination, here, listed, places);
  const small = path === undefined || !isWhole ? undefined : await getSmall(session, { name, listed }, here?.sha256);
  if (path !== undefined && small !== undefined) {
    transfer.moved(small.size, small.size);
    await places.put(path, small.bytes, { ...wholeFile(session, small), like: likeOf(small) });
    return { size: small.size, sha256: small.sha256, isNew: true };
  }
  const onProgress = ({ bytes, total }: Progress) => transfer.moved(bytes, total);
  const retrieval = await client.get(name, {
    range,
    version,
    signal,
    onProgress,
    // A 304 lacks the time and the permissions.
    ifNoneMatch: `"${destination.likeOf === undefined ? (here?.sha256 ?? "") : ""}"`,
  });
  if (retrieval === undefined || retrieval.sha256 === here?.sha256) {
    await retrieval?.stream.cancel();
    return await keepHere(destination, here ?? { size: 0, sha256: "" }, retrieval ?? {}, places);
  }
  if (isSparing) {
    await retrieval.stream.cancel();
    return { size: here.size, sha256: here.sha256, isNew: false, isSpared: true };
  }
  const isPart = range !== undefined;
  const bytes = Readable.from(session.rate.passing(retrieval.stream, signal));
  if (path === undefined) await writeOut(bytes);
  else
    await places.put(path, bytes, isPart ? undefined : { ...wholeFile(session, retrieval), like: likeOf(retrieval) });
  return { size: retrieval.range.end - retrieval.range.start, sha256: retrieval.sha256, isNew: true };
}

const currentFolder: DownloadTarget = { folder: ".", links: "inside" };

/** Completes a download whose bytes are here already. */
async function keepHere(
  { path, likeOf }: Destination,
  here: Pick<Retrieved, "size" | "sha256">,
  source: Source,
  places: LocalPlaces,
): Promise<Retrieved> {
  if (path !== undefined) places.keep(path);
  if (path !== undefined && likeOf !== undefined) await setOwnFacts(path, likeOf(source));
  return { ...here, isNew: false };
}

/** A file that comes with others. Undefined where it is to be asked for by itself, as one that is `here` since it was listed. */
async function getSmall(session: Session, { name, listed }: Pick<Destination, "name" | "listed">, here = "") {
  if (listed === undefined || session.rate.isSet) return undefined;
  const small = await session.together().getSmall({ name, size: listed.size });
  if (small === undefined || small.sha256 === here) return undefined;
  const said: Source = small.sha256 === listed.sha256 ? listed : {}; // it was replaced since
  return { ...small, ...said, size: small.bytes.length };
}

function timeAlone(file: Source): OwnFacts {
  return { ...factsOfSource(file), mode: undefined };
}

/** S3 has no folders: its programs deposit a file without bytes whose name ends with `/`. */
async function makeFolder(path: string, { name, size, sha256 }: FileRecordJson): Promise<Retrieved> {
  if (size > 0)
    throw new CommandError(
      "failed",
      `${name} has bytes, and can only be a folder here`,
      `deposito cat ${shellWord(name)} writes them to standard output`,
    );
  await factsAt(path);
  return { size, sha256, isNew: (await makeFolders(path)) !== undefined };
}

/** @throws {CommandError} where there can be no file */
async function whatIsThere(path: string): Promise<Stats | undefined> {
  const facts = await factsAt(path);
  if (facts?.isDirectory() === true) throw new CommandError("failed", `${path} is a folder here`, anotherPlace);
  return facts;
}

async function factsAt(path: string): Promise<Stats | undefined> {
  const facts = await lookAt(path);
  if (facts !== undefined) return facts;
  for (let [place, above] = [path, dirname(path)]; place !== above; [place, above] = [above, dirname(above)]) {
    const folder = await lookAt(above);
    if (folder?.isDirectory() === true) break;
    if (folder !== undefined)
      throw new CommandError("failed", `${path} needs a folder where a file is here`, anotherPlace);
  }
  return undefined;
}

const anotherPlace = "choose another place with --output";

/** The reader may have read enough (`deposito cat large | head`). */
function unlessEnough(error: NodeJS.ErrnoException): void {
  if (error.code !== "EPIPE") throw error;
}

/** To standard output, which stays open. */
async function writeOut(bytes: Readable): Promise<void> {
  const { fd } = process.stdout;
  // Of a piece for which a disk has only half the room, `process.stdout` loses the rest without a word.
  if (fstatSync(fd).isFile()) await pipeline(bytes, createWriteStream("", { fd, autoClose: false }));
  else await pipeline(bytes, process.stdout, { end: false }).catch(unlessEnough);
}
