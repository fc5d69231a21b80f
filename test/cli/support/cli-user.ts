/** Starts an in-process cluster with one client, and runs `deposito` commands against it. */

import { DepositoClient } from "../../../client/index.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { type ApiSettings, type RunningApi, startApi } from "../../api/support/running-api.ts";
import { type CommandOptions, type CommandResult, environmentOf, runCommand } from "../../support/run-deposito.ts";

/** A command-line user, with nodes in this process. */
export interface CliUser {
  readonly api: RunningApi;
  readonly client: DepositoClient;
  readonly environment: Readonly<Record<string, string>>;
  run(args: readonly string[], options?: CommandOptions): Promise<CommandResult>;
}

export async function startCliUser(settings: ApiSettings = {}): Promise<CliUser> {
  const api = await startApi(settings);
  const endpoint = `http://127.0.0.1:${api.port}`;
  const environment = environmentOf([endpoint], api.client);
  const client = new DepositoClient({ endpoints: [endpoint], ...api.client });
  return { api, client, environment, run: (args, options) => runCommand(args, environment, options) };
}

/** Puts a file under legal hold through the service, because only S3 has a request for that. */
export async function setLegalHold({ api }: CliUser, name: string): Promise<void> {
  const grant = await api.service.authenticate(api.client);
  const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
  await api.service.edit({
    grant,
    name: parseFileName(name),
    metadata: { attributes: { isHeld: true } },
    preconditions,
  });
}

/** The results that a command has printed with `--json`. */
export function jsonLines(stdout: string): Record<string, unknown>[] {
  return JSON.parse(`[${stdout.trimEnd().replaceAll("\n", ",")}]`);
}
