/** Runs `deposito import`: the report before an import, or the removal of MinIO's files after it. */

import { shellQuote } from "../../client/display/shell-quote.ts";
import { DepositoClient } from "../../client/index.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { dryRun, importer, removeMinio } from "../../node/importer.ts";
import type { ImportFlags } from "../../node/server/flags.ts";
import * as node from "../../node/server/server.ts";
import { CommandError } from "../errors/command-error.ts";
import { localFetch } from "../local/local-operator.ts";
import { requireConsent } from "../output/confirm.ts";
import { inSession, type Session } from "../session.ts";
import { withMinioOptions } from "./server-command.ts";

type Print = Parameters<typeof dryRun>[1]["print"];

export function importMinio(
  operands: readonly string[],
  flags: ImportFlags & { readonly json?: boolean },
): Promise<void> {
  const run = async (session: Session) => {
    const { output } = session;
    const problems: Record<string, number> = {};
    const print: Print = (lines, problem) => {
      if (problem !== undefined) problems[problem.kind] = (problems[problem.kind] ?? 0) + 1;
      output.report(lines, problem);
    };
    try {
      const isDone = await (flags.removeMinio === true ? remove : report)(session, operands, flags, print);
      output.summary(
        flags.removeMinio === true
          ? { canRemove: isDone, isRemoved: isDone && flags.dryRun !== true }
          : { canStart: isDone, problems },
      );
      if (!isDone) session.setExitReason("failed");
    } catch (error) {
      throw error instanceof DepositoError ? new CommandError("failed", error.message) : error;
    }
  };
  // Both are safe to kill at any point.
  return inSession({ json: flags.json === true, force: flags.force === true }, run, { isInterruptible: false });
}

async function report(
  { output }: Session,
  operands: readonly string[],
  flags: ImportFlags,
  print: Print,
): Promise<boolean> {
  if (flags.dryRun !== true)
    throw new CommandError(
      "usage",
      `deposito server ${operands.map(shellQuote).join(" ") || "DIR"} imports MinIO's data at its first start`,
      "add --dry-run to see what it would import, or --remove-minio to delete MinIO's files afterwards",
    );
  const settings = await readSettings(operands, flags);
  // Root could read files that the start cannot.
  for (const warning of await node.readAsServer(settings, importer)) output.warning({ warning }, warning);
  return await dryRun(settings, {
    verify: flags.verify === true,
    print,
  });
}

async function remove(
  session: Session,
  operands: readonly string[],
  flags: ImportFlags,
  print: Print,
): Promise<boolean> {
  // Unlike elsewhere, MINIO_VOLUMES does not replace them: a variable must not choose what is deleted.
  if (operands.length === 0)
    throw new CommandError("usage", "name the server's directories, as in: deposito import /data --remove-minio");
  const isDryRun = flags.dryRun === true;
  const settings = { ...(await readSettings(operands, flags)), directories: operands };
  const { rootKey } = settings;
  return await removeMinio(settings, {
    isDryRun,
    acceptsLoss: flags.acceptDataLoss === true,
    print,
    confirm: (loss) => requireConsent(session, [loss]),
    connect: (server) => {
      if (rootKey === undefined)
        throw new CommandError(
          "usage",
          "the comparison needs the server's root key",
          "set DEPOSITO_ROOT_USER and DEPOSITO_ROOT_PASSWORD, and run the command again",
        );
      const trusting = localFetch(server);
      const login = { endpoints: [server.apiUrl], clientId: rootKey.id, secret: rootKey.secret };
      const client = new DepositoClient({ ...login, fetch: trusting });
      return { s3Url: server.s3Url, rootKey, fetch: trusting ?? fetch, client };
    },
  });
}

async function readSettings(operands: readonly string[], flags: ImportFlags): Promise<node.ServerSettings> {
  return await node.readServerSettings(
    operands,
    withMinioOptions(await node.minioOptions(process.env), flags),
    process.env,
  );
}
