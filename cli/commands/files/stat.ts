/** `deposito stat`: shows a file's metadata, its health, and the node and state of each replica. */

import type { Command } from "commander";
import { authorLabels, authorText } from "../../../client/display/author.ts";
import { timeText } from "../../../client/display/format.ts";
import { holderText } from "../../../client/display/remote-status.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { FileRecordJson } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import type { Session } from "../../session.ts";
import { stateText } from "../../stored-files/replica-status.ts";
import { withResolvedName } from "../../stored-files/resolve-name.ts";

export function addStat(program: Command): void {
  clusterCommand(
    program
      .command("stat <name...>")
      .summary("show a file's metadata and where its replicas are")
      .description(
        "Shows each file's size, SHA-256, encryption, media type, version and health, and the node and state of each replica.\n" +
          "If you may manage the folder, it also shows who made the version.",
      ),
  ).run(async (session, names: string[]) => {
    for (const name of names) {
      await session.attempt(name, async () => {
        const record = await withResolvedName(session, name, (resolvedName) =>
          session.client().stat(resolvedName, { signal: session.signal }),
        );
        session.output.result(record, await describe(session, record));
      });
    }
  });
}

async function describe({ output }: Session, record: FileRecordJson): Promise<readonly string[]> {
  const { texts } = output;
  const { fields, columns } = texts;
  const { author } = record;
  const isRepairing = record.remedy === undefined || record.remedy === "wait";
  const replicaStates = isRepairing ? texts.replicaStates : { ...texts.replicaStates, ...texts.unrepairableStates };
  const rows = [
    [fields.size, `${sizeText(record.size, texts.locale)} (${record.size.toLocaleString(texts.locale)} B)`],
    // Only the customer's key reveals the digest of such a file.
    ...(record.masked ? [] : [["sha256", record.sha256] as const]),
    ...(record.encryption === undefined ? [] : [[columns.encryption, record.encryption] as const]),
    [fields.type, record.contentType],
    [fields.version, String(record.version)],
    ...(author === undefined ? [] : [[authorLabels(texts.locale).madeBy, authorText(author, texts.locale)] as const]),
    [fields.created, timeText(record.createdAt)],
    [fields.updated, timeText(record.updatedAt)],
    [fields.replicas, (record.explicitReplicas ? texts.explicitCount : texts.followedCount)(record.replicas)],
    [fields.state, output.styled(record.state === "safe" ? "green" : "red", stateText(record, texts))],
  ] as const;
  const width = Math.max(...rows.map(([label]) => label.length));
  const lines = rows.map(([label, value]) => `  ${output.styled("dim", label.padEnd(width))}  ${value}`);
  const placement = record.placement.map(({ state, verifiedAt, ...holder }) => [
    holderText(holder, texts.remoteStatus),
    output.styled(state === "present" ? "green" : "yellow", replicaStates[state]),
    verifiedAt !== undefined
      ? timeText(verifiedAt)
      : holder.remote === true || state === "missing" || state === "damaged"
        ? "-"
        : texts.notVerifiedYet,
  ]);
  const table = await output.table([columns.node, columns.replica, columns.verified], placement);
  const description = record.description === undefined ? [] : [`  ${record.description}`];
  return [output.styled("bold", record.name), ...description, ...lines, "", ...table.map((line) => `  ${line}`)];
}
