/** `deposito lend DIR`: a server whose only user is the cluster that borrows its space as a remote. */

import { bucketExists } from "../../api/s3/exchange.ts";
import { invariant } from "../../base/invariant.ts";
import { prefixOf } from "../../catalog/model/object-names.ts";
import { releaseMemoryWhenIdle } from "../../process/release-memory.ts";
import type { Service } from "../../service/service.ts";
import { systemEnvironment } from "../../startup/environment.ts";
import type { LendFlags } from "../flags.ts";
import type { OpenServer } from "../open-server.ts";
import { dropRootForServer } from "../root/server-job.ts";
import { runNodeProcess, serverLogger, type Terminal } from "../run-process.ts";
import { type RunOptions, runServer } from "../run-server.ts";
import { type Loan, lentBucket, loanLines, loanOf, readLoan } from "./loan.ts";
import { openLoan, readLendSettings } from "./open-loan.ts";

/** Except with `--show`, runs until an exit signal arrives, and then exits the process. */
export async function lend(directory: string, flags: LendFlags, terminal: Terminal): Promise<void> {
  if (flags.show === true) {
    const loan = readLoan(directory);
    const point = await (await import("./lent-bucket.ts")).readNewestPoint(directory);
    const shown = { ...loan, newestPoint: point?.at, lacksFiles: point?.lacksFiles };
    return terminal.print(loanLines(shown, flags.json === true ? "json" : "text"));
  }
  const given = readLendSettings(directory, flags, process.env);
  const settings = await dropRootForServer(given, [directory], {
    command: "lend",
    needsData: flags.quota === undefined,
  });
  const logger = serverLogger(settings);
  await runNodeProcess(logger, terminal, settings.memoryLimit, async (control) => {
    releaseMemoryWhenIdle(systemEnvironment.clock);
    const server = await openLoan(settings, flags, (warning) => logger.warn(warning));
    await runLoan(server, { ...control, logger, environment: systemEnvironment }, flags);
  });
}

/** Runs until `stop` aborts. Prints the operator's line when the ports have opened. */
export function runLoan(
  server: OpenServer,
  options: Omit<RunOptions, "prepare" | "onReady">,
  { hideKey }: Pick<LendFlags, "hideKey"> = {},
): Promise<void> {
  const loan = loanOf(server.directory);
  invariant(loan !== undefined, () => `${server.directory.layout.root} was opened without a loan`);
  const textOutput = options.isInteractive === true && hideKey !== true ? "text" : "log";
  const output = server.settings.output === "json" ? "json" : textOutput;
  return runServer(server, {
    ...options,
    prepare: (service) => prepareLoan(service, loan),
    onReady: () => options.print(loanLines(loan, output)),
  });
}

/**
 * Makes the catalog agree with the loan: one bucket, the quota, and one key. The key is limited to the bucket, so it
 * cannot publish, lock, keep versions, set rules or make other keys. Idempotent. It runs before the ports open, so the
 * borrower never sees an earlier quota or key.
 */
async function prepareLoan(service: Service, { quotaBytes, keyId, secret }: Loan): Promise<void> {
  // The root key only creates the client. Nobody learns its secret.
  const { grant } = await service.ensureRootKey(undefined);
  if (grant.client.quotaBytes !== quotaBytes) await service.editClient(grant.clientId, { quotaBytes });
  const folder = prefixOf(lentBucket);
  if (!(await bucketExists({ service }, { grant, bucket: lentBucket })))
    await service.buckets.create(grant, folder, {});
  const keys = (await service.keys(grant)).filter(({ isRoot }) => isRoot !== true);
  for (const key of keys) if (key.keyId !== keyId) await service.removeKey(grant, key.keyId);
  if (keys.some((key) => key.keyId === keyId)) return;
  await service.addKey(
    grant,
    { label: "borrower", can: "write", folder, endsAt: undefined },
    { credentials: { clientId: keyId, secret } },
  );
}
