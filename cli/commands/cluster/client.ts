/** `deposito client add|ls|new-secret|set|remove`: lets an operator manage the cluster's clients (accounts). */

import type { Command } from "commander";
import { hasGrown } from "../../../client/base/client-usage.ts";
import { timeText } from "../../../client/display/format.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { ClientEdit, ClientEntry, ClientRemoval } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { parseByteSize } from "../../options/common-options.ts";
import { requireConsent } from "../../output/confirm.ts";
import type { Output } from "../../output/output.ts";
import { publicEndpoints } from "../../profile/public-endpoints.ts";
import { recoveryCommand } from "../../profile/recovery-command.ts";
import type { CommonOptions, Session } from "../../session.ts";

interface AddOptions extends CommonOptions {
  readonly quota?: number | null;
}

interface SetOptions extends AddOptions {
  readonly label?: string;
  readonly disable?: boolean;
  readonly enable?: boolean;
}

const quotaOption = [
  "--quota <size>",
  "the maximum total size of the client's files, such as 10GiB, or none for no limit",
  parseQuota,
] as const;

export function addClient(program: Command): void {
  const client = program
    .command("client")
    .summary("manage clients (accounts): quotas, secrets, disabling and removal")
    .description(
      "Lists and manages the cluster's clients (accounts). Requires an administrator of the cluster, or the admin token.",
    );
  clusterCommand(
    client
      .command("add [label]")
      .summary("add a client, with files and a quota of its own")
      .description(
        "Adds a client, and prints the command to log in with it. A client shares no files with others; " +
          "for somebody who should see yours, use deposito user add.",
      )
      .option(...quotaOption),
    { "--quota": "always" },
  ).run(add);
  clusterCommand(
    client.command("ls").summary("list the clients").description("Lists every client with its usage and quota."),
  ).run(async (session) => {
    const clients = await Array.fromAsync(session.operator().clients({ signal: session.signal }));
    await printClients(session.output, clients);
  });
  clusterCommand(
    client
      .command("new-secret <client>")
      .summary("replace a client's lost secret")
      .description(
        "Creates a new secret for a client and prints the command to log in with it. The old secret stops working at once.",
      ),
  ).run(async (session, id: string) => {
    const operator = session.operator();
    const { clientId, secret } = await operator.replaceSecret(id, { signal: session.signal });
    const line = recoveryCommand({ endpoints: await publicEndpoints(session, operator), clientId, secret });
    session.output.result({ clientId, secret, line }, line);
  });
  clusterCommand(
    client
      .command("set <client>")
      .summary("change a client's label or quota, or disable it")
      .description("Changes only the given settings. A disabled client's requests are refused, but its files are kept.")
      .option("--label <text>", "a label for operators; an empty text removes it")
      .option(...quotaOption)
      .option("--disable", "refuse the client's requests")
      .option("--enable", "accept the client's requests again"),
    { "--label": "always", "--quota": "always", "--disable": { conflicts: ["--enable"] }, "--enable": "always" },
  ).run(async (session, id: string, options: SetOptions) => {
    const { output, signal } = session;
    await printClients(output, [await session.operator().editClient(id, editOf(options), { signal })]);
  });
  clusterCommand(
    client
      .command("remove <client>")
      .summary("remove a client with all its files")
      .description(
        "Removes a client with all its files and keys. Its requests are refused as soon as the removal starts.\n" +
          "If the command is interrupted, run it again to resume.",
      )
      .option("-f, --force", "skip the confirmation"),
    { "--force": "always" },
  ).run(remove);
}

async function add(session: Session, label: string | undefined, { quota }: AddOptions): Promise<void> {
  const { output, signal } = session;
  const operator = session.operator();
  const client = await operator.addClient({ label, signal });
  const { clientId, secret } = client;
  if (quota !== undefined)
    await operator.editClient(clientId, { quotaBytes: quota }, { signal }).catch((error: unknown) => {
      // The client now exists without its quota. Its secret is never printed, so nobody can use it in that state.
      output.warning({ warning: "quotaNotSet", clientId }, output.texts.quotaNotSet(clientId));
      throw error;
    });
  const line = recoveryCommand({ endpoints: await publicEndpoints(session, operator), clientId, secret });
  output.note(output.texts.clientAdded(clientId));
  output.result({ ...client, line }, line);
}

async function remove(session: Session, id: string): Promise<void> {
  const { output, signal } = session;
  const operator = session.operator();
  const client = await confirmRemoval(session, await operator.client(id, { signal }));
  const { clientId, label, files, bytes } = client;
  const progress = await output.openProgress(1, undefined);
  const transfer = progress.start(id);
  let remaining: ClientRemoval;
  do {
    remaining = await operator.removeClient(id, { signal });
    transfer.update(client.files - remaining.files, client.files);
  } while (!remaining.removed);
  output.result({ clientId, label, files, bytes, removed: true }, `${output.texts.outcomes.removed}  ${clientId}`);
}

/** Asks again if the client has stored more while the question was open. */
async function confirmRemoval(session: Session, shown: ClientEntry): Promise<ClientEntry> {
  const { output, signal } = session;
  const { clientId, label, files, bytes } = shown;
  const name = label === null ? clientId : `${clientId} (${label})`;
  await requireConsent(session, [output.texts.clientRemoval(name, files, sizeText(bytes, output.texts.locale))]);
  if (session.isForced) return shown;
  const now = await session.operator().client(clientId, { signal });
  return hasGrown(shown, now) ? await confirmRemoval(session, now) : now;
}

function editOf({ label, quota, disable, enable }: SetOptions): ClientEdit {
  const edit: ClientEdit = {
    ...(label === undefined ? {} : { label: label === "" ? null : label }),
    ...(quota === undefined ? {} : { quotaBytes: quota }),
    ...(disable === true || enable === true ? { disabled: disable === true } : {}),
  };
  if (Object.keys(edit).length > 0) return edit;
  throw new CommandError("usage", "no setting to change was given", "add --label, --quota, --disable or --enable");
}

function parseQuota(text: string): number | null {
  return text === "none" ? null : parseByteSize(text);
}

function printClients(output: Output, clients: readonly ClientEntry[]): Promise<void> {
  const { locale, clientStates } = output.texts;
  return output.list(
    clients,
    ({ clientId, label, files, bytes, versionBytes = 0, quotaBytes, lastUsedAt, disabled }) => ({
      client: clientId,
      label,
      files,
      used: sizeText(bytes + versionBytes, locale),
      quota: quotaBytes === null ? null : sizeText(quotaBytes, locale),
      lastUsed: lastUsedAt && timeText(lastUsedAt),
      state: disabled ? output.styled("red", clientStates.disabled) : clientStates.active,
    }),
  );
}
