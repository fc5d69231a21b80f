/**
 * `deposito profile list|show|use|rotate|remove|recovery`: manages the profiles on this machine, each of which holds a
 * cluster's addresses and a client's credentials.
 */

import { randomUUID } from "node:crypto";
import type { Command } from "commander";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import { DepositoClient, DepositoProblem } from "../../../client/index.ts";
import { withOptionRules } from "../../options/option-rules.ts";
import { requireConsent } from "../../output/confirm.ts";
import { trustCaCertificates } from "../../profile/certificate-authority.ts";
import { shortRetry } from "../../profile/node-discovery.ts";
import type { Profile } from "../../profile/profiles.ts";
import { recoveryCommand } from "../../profile/recovery-command.ts";
import { inSession, type Session } from "../../session.ts";

interface ProfileOptions {
  readonly json?: boolean;
  readonly secrets?: boolean;
  readonly force?: boolean;
}

export function addProfile(program: Command): void {
  const profile = program
    .command("profile")
    .summary("list, use and remove profiles")
    .description(
      "A profile holds a cluster's addresses and your credentials for it. `deposito login` creates profiles.",
    );
  profile
    .command("list", { isDefault: true })
    .summary("list the profiles and mark the current one")
    .action((options: ProfileOptions) => inSession(options, list));
  withOptionRules(
    profile
      .command("show [name]")
      .summary("show a profile, without its secrets")
      .option("--secrets", "include the secrets"),
    { "--secrets": "always" },
  ).action((name: string | undefined, options: ProfileOptions) =>
    inSession(options, (session) => show(session, name, options)),
  );
  profile
    .command("use <name>")
    .summary("make a profile the current one")
    .action((name: string, options: ProfileOptions) =>
      inSession(options, async (session) => {
        requireProfile(session, name);
        session.profiles.use(name);
        session.output.result({ profile: name }, name);
        const { environmentProfile } = session.profiles;
        if (environmentProfile !== undefined && environmentProfile !== name)
          session.output.note(session.output.texts.profileOverridden(environmentProfile));
      }),
    );
  profile
    .command("rotate [name]")
    .summary("replace the client's secret; the old one stops working everywhere at once")
    .action((name: string | undefined, options: ProfileOptions) =>
      inSession(options, (session) => rotate(session, name)),
    );
  withOptionRules(
    profile
      .command("remove <name>")
      .summary("delete a profile and its secret; files in the cluster are kept")
      .option("-f, --force", "skip the confirmation, even if no other profile has the client's secret"),
    { "--force": "always" },
  ).action((name: string, options: ProfileOptions) => inSession(options, (session) => remove(session, name, options)));
  profile
    .command("recovery [name]")
    .summary("print a command that restores the login on any machine; store it elsewhere")
    .action((name: string | undefined, options: ProfileOptions) =>
      inSession(options, async (session) => {
        const { endpoints, clientId, secret } = requireProfile(session, resolveProfileName(session, name));
        if (clientId === undefined || secret === undefined) throw session.notLoggedIn();
        const line = recoveryCommand({ endpoints, clientId, secret });
        session.output.result({ clientId, line }, line);
      }),
    );
  for (const command of profile.commands)
    withOptionRules(command.option("--json", "print one JSON object per line"), { "--json": "always" });
}

function requireProfile({ output, profiles }: Session, name: string): Profile {
  return profiles.get(name, output.texts);
}

async function list(session: Session): Promise<void> {
  const { output, profiles } = session;
  const { current, names } = profiles;
  if (output.isJson) {
    for (const name of names)
      output.result({ ...publicFields(name, requireProfile(session, name)), isCurrent: name === current }, "");
    return;
  }
  if (names.length === 0) throw session.notLoggedIn();
  const rows = names.map((name) => {
    const { endpoints, clientId } = requireProfile(session, name);
    return [name === current ? "*" : " ", name, clientId ?? "-", endpoints.join(",")];
  });
  const { columns } = output.texts;
  output.result({}, await output.table([" ", columns.profile, columns.client, columns.address], rows));
}

async function show(session: Session, requestedName: string | undefined, { secrets }: ProfileOptions): Promise<void> {
  const { output } = session;
  const name = resolveProfileName(session, requestedName);
  const profile = requireProfile(session, name);
  const fields = {
    ...publicFields(name, profile),
    ...(secrets === true ? { secret: profile.secret, adminToken: profile.adminToken } : {}),
  };
  const lines = Object.entries(fields).filter(([, value]) => value !== undefined);
  output.result(
    fields,
    lines.map(([key, value]) => `${key}: ${String(value)}`),
  );
}

async function rotate(session: Session, requestedName: string | undefined): Promise<void> {
  const { output, profiles } = session;
  const name = resolveProfileName(session, requestedName);
  const profile = requireProfile(session, name);
  const { endpoints, clientId, secret, ca } = profile;
  if (clientId === undefined || secret === undefined) throw session.notLoggedIn();
  trustCaCertificates(ca);
  // Save the idempotency key first. After a lost response, a retry then gets the same new secret; and if saving fails,
  // nothing has changed yet.
  const key = profile.rotationKey ?? randomUUID();
  profiles.save(name, { ...profile, rotationKey: key }, false);
  const rotated = await new DepositoClient({ endpoints, clientId, secret })
    .rotateSecret({ key })
    .catch((error: unknown) => {
      // An access key cannot be rotated, so no rotation is left unconfirmed.
      if (error instanceof DepositoProblem && error.slug === "forbidden") profiles.save(name, profile, false);
      throw error;
    });
  profiles.save(name, { ...profile, secret: rotated.secret, rotationKey: undefined }, false);
  output.result({ profile: name, clientId }, output.texts.secretSaved(profiles.file));
  output.note(output.texts.recoveryInvalidated);
}

async function remove(session: Session, name: string, { force }: ProfileOptions): Promise<void> {
  const { output, profiles } = session;
  const { texts } = output;
  const loss = force === true ? undefined : await describeDataLoss(session, requireProfile(session, name));
  if (loss !== undefined) await requireConsent(session, [loss], texts.onlySecretHint(shellQuote(name)));
  requireProfile(session, name);
  profiles.remove(name);
  output.result({ profile: name, outcome: "removed" }, `${texts.outcomes.removed}  ${name}`);
}

/** Describes the files that would become inaccessible without this profile, or returns undefined if there are none. */
async function describeDataLoss({ output, profiles, signal }: Session, profile: Profile): Promise<string | undefined> {
  const { endpoints, clientId, secret, ca } = profile;
  if (clientId === undefined || secret === undefined) return undefined;
  trustCaCertificates(ca);
  const profilesWithSecret = profiles.names.filter((name) => {
    const other = profiles.find(name);
    return other?.clientId === clientId && other.secret === secret;
  });
  if (profilesWithSecret.length > 1) return undefined;
  const { texts } = output;
  try {
    const { files, bytes } = await new DepositoClient({ endpoints, clientId, secret, retry: shortRetry }).account({
      signal,
    });
    return files === 0 ? undefined : texts.onlySecret(clientId, files, sizeText(bytes, texts.locale));
  } catch {
    signal.throwIfAborted();
    return texts.perhapsOnlySecret(clientId); // also after a refusal: a disabled client may be enabled again
  }
}

/** The requested profile name, or else the current one. */
function resolveProfileName(session: Session, requestedName: string | undefined): string {
  const name = requestedName ?? session.profiles.current;
  if (name === undefined) throw session.notLoggedIn();
  return name;
}

function publicFields(name: string, { endpoints, clientId, adminToken, isRoot = false }: Profile) {
  return { profile: name, endpoints, clientId, isOperator: isRoot || adminToken !== undefined };
}
