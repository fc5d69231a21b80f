import type { Command } from "commander";
import type { EditPlanJson, FileRecordJson } from "../../client/index.ts";
import { sizeText } from "../format.ts";
import { byName } from "../found-name.ts";
import { inParallel } from "../in-parallel.ts";
import { listUnder, surveyUnder } from "../list-under.ts";
import { type WaitOptions, wholeNumber, withCommonOptions, withWait } from "../options.ts";
import { Pace, togetherAtOnce } from "../pace.ts";
import type { Transfer } from "../progress.ts";
import { refuseMissing, replicasText, untilReplicated } from "../replicas.ts";
import { type CommonOptions, inSession, type Session } from "../session.ts";
import { shellWord } from "../shell-word.ts";

interface ReplicasOptions extends CommonOptions, WaitOptions {
  readonly dryRun?: boolean;
}

export function addReplicas(program: Command): void {
  withCommonOptions(
    withWait(
      program
        .command("replicas")
        .argument("<name>", "of the file, or of a folder, with / at its end")
        .argument("<count>", "how many to keep from now on", wholeNumber(1))
        .summary("change how many replicas of a file are kept")
        .description(
          "Changes how many replicas of a file are kept, or of each file in a folder.\n" +
            "New ones are made before any is given up.",
        ),
      "end only when every replica is there",
    ).option("--dry-run", "only say what would be copied and freed, and where"),
    { "--dry-run": "always" },
  ).action((name: string, count: number, options: ReplicasOptions) =>
    inSession(options, (session) => {
      const isFolder = name.endsWith("/");
      if (options.dryRun === true) return (isFolder ? planFolder : plan)(session, name, count);
      return (isFolder ? changeFolder : change)(session, name, count, options);
    }),
  );
}

const ofFolder = (folder: string): string => {
  return `deposito replicas ${shellWord(folder)} COUNT changes that of each file in it`;
};

/** Changes the count of each file in a folder, and says before what comes of it. */
async function changeFolder(session: Session, folder: string, count: number, options: ReplicasOptions): Promise<void> {
  const client = session.together();
  const { output } = session;
  const size = (some: number) => sizeText(some, output.texts.locale);
  const changed = { files: 0, bytesToCopy: 0, bytesToFree: 0 };
  const { files, bytes } = await surveyUnder(session, folder, (record) => {
    changed.files += record.replicas === count ? 0 : 1;
    changed.bytesToCopy += record.size * Math.max(0, count - record.replicas);
    changed.bytesToFree += record.size * Math.max(0, record.replicas - count);
  });
  if (changed.files > 0)
    output.note(output.texts.recounts(changed.files, size(changed.bytesToCopy), size(changed.bytesToFree)));
  const board = await session.output.openBoard(files, bytes);
  await inParallel(listUnder(session, folder), togetherAtOnce, async ({ name }) => {
    const transfer = board.begin(name);
    await session.attempt(name, async () => {
      report(session, await waited(session, await client.edit(name, { replicas: count }), options, transfer), options);
    });
    transfer.end();
  });
}

/** What all these changes would copy and free together. */
async function planFolder(session: Session, folder: string, count: number): Promise<void> {
  const { output, signal } = session;
  const copyTo = new Map<string, EditPlanJson["copyTo"][number]>();
  const freeOn = new Map<string, EditPlanJson["freeOn"][number]>();
  let [bytesToCopy, bytesToFree] = [0, 0];
  await surveyUnder(session, folder);
  await inParallel(listUnder(session, folder), new Pace(), async ({ name }) => {
    await session.attempt(name, async () => {
      const planned = await session.client().planEdit(name, { replicas: count }, { signal });
      for (const place of planned.copyTo) copyTo.set(place.node, place);
      for (const place of planned.freeOn) freeOn.set(place.node, place);
      bytesToCopy += planned.bytesToCopy;
      bytesToFree += planned.bytesToFree;
    });
  });
  const nodes = { copyTo: [...copyTo.values()], freeOn: [...freeOn.values()] };
  const answer = { replicas: count, bytesToCopy, bytesToFree, ...nodes };
  output.result({ name: folder, ...answer }, describePlan(session, answer));
}

async function waited(session: Session, record: FileRecordJson, options: ReplicasOptions, transfer: Transfer) {
  return options.wait === true ? await untilReplicated(session, record, transfer, 1000 * options.waitLimit) : record;
}

function report(session: Session, record: FileRecordJson, options: ReplicasOptions): void {
  const { output } = session;
  const nodes = record.placement.map(({ node }) => node).join(", ");
  output.result(record, `${record.name}  ${replicasText(record, output.texts)}  ${nodes}`);
  refuseMissing(session, record, options);
}

async function change(session: Session, name: string, count: number, options: ReplicasOptions): Promise<void> {
  const { output, signal } = session;
  const record = await byName(
    session,
    name,
    (found) => session.client().edit(found, { replicas: count }, { signal }),
    ofFolder,
  );
  const board = options.wait === true ? await output.openBoard(1, record.size) : undefined;
  report(session, board === undefined ? record : await waited(session, record, options, board.begin(name)), options);
}

async function plan(session: Session, name: string, count: number): Promise<void> {
  const { output, signal } = session;
  const answer = await byName(
    session,
    name,
    (found) => session.client().planEdit(found, { replicas: count }, { signal }),
    ofFolder,
  );
  output.result({ name, ...answer }, describePlan(session, answer));
}

function describePlan({ output }: Session, { copyTo, freeOn, bytesToCopy, bytesToFree }: EditPlanJson): string[] {
  const { texts } = output;
  const size = (bytes: number) => sizeText(bytes, texts.locale);
  const ids = (nodes: EditPlanJson["copyTo"]) => nodes.map(({ node }) => node).join(", ");
  const lines: string[] = [];
  if (copyTo.length > 0) lines.push(texts.wouldCopy(size(bytesToCopy), ids(copyTo)));
  if (freeOn.length > 0) lines.push(texts.wouldFree(size(bytesToFree), ids(freeOn)));
  return lines.length === 0 ? [texts.wouldChangeNothing] : lines;
}
