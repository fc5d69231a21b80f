import { randomUUID } from "node:crypto";
import type { Command } from "commander";
import { DepositoClient } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import { withOptionRules } from "../../options/option-rules.ts";
import { canPrompt, confirm } from "../../output/confirm.ts";
import { sizeText } from "../../output/format.ts";
import { shellQuote } from "../../output/shell-quote.ts";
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
    .description("Profiles say where a cluster is and who you are there. `deposito login` makes them.");
  profile
    .command("list", { isDefault: true })
    .summary("list them; the one in use is marked")
    .action((options: ProfileOptions) => inSession(options, list));
  withOptionRules(
    profile.command("show [name]").summary("show one, without its secrets").option("--secrets", "with its secrets"),
    { "--secrets": "always" },
  ).action((name: string | undefined, options: ProfileOptions) =>
    inSession(options, (session) => show(session, name, options)),
  );
  profile
    .command("use <name>")
    .summary("use it from now on")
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
    .summary("have a new secret made; the old one ends at once, everywhere")
    .action((name: string | undefined, options: ProfileOptions) =>
      inSession(options, (session) => rotate(session, name)),
    );
  withOptionRules(
    profile
      .command("remove <name>")
      .summary("forget it, its secret included; the files in the cluster stay")
      .option("-f, --force", "do not ask, even if nothing else opens the client's files"),
    { "--force": "always" },
  ).action((name: string, options: ProfileOptions) => inSession(options, (session) => remove(session, name, options)));
  profile
    .command("recovery [name]")
    .summary("print the line that brings its client back on any machine: keep it elsewhere")
    .action((name: string | undefined, options: ProfileOptions) =>
      inSession(options, async (session) => {
        const { endpoints, clientId, secret } = requireProfile(session, resolveProfileName(session, name));
        if (clientId === undefined || secret === undefined) throw session.notLoggedIn();
        const line = recoveryCommand({ endpoints, clientId, secret });
        session.output.result({ clientId, line }, line);
      }),
    );
  for (const command of profile.commands)
    withOptionRules(command.option("--json", "one JSON object per line, for programs"), { "--json": "always" });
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
  // The key is saved first: after a lost response the next attempt gets the same secret, and if it cannot be saved,
  // nothing was changed.
  const key = profile.rotationKey ?? randomUUID();
  profiles.save(name, { ...profile, rotationKey: key }, false);
  const rotated = await new DepositoClient({ endpoints, clientId, secret }).rotateSecret({ key });
  profiles.save(name, { ...profile, secret: rotated.secret, rotationKey: undefined }, false);
  output.result({ profile: name, clientId }, output.texts.secretSaved(profiles.file));
  output.note(output.texts.recoveryInvalidated);
}

async function remove(session: Session, name: string, { force }: ProfileOptions): Promise<void> {
  const { output, profiles } = session;
  const { texts } = output;
  const loss = force === true ? undefined : await describeDataLoss(session, requireProfile(session, name));
  if (loss !== undefined) {
    const hint = texts.onlySecretHint(shellQuote(name));
    if (!canPrompt(session)) throw new CommandError("usage", loss, hint);
    output.note(loss);
    output.note(`${texts.labels.hint} ${hint}`);
    if (!(await confirm(session, texts.confirmProfileRemoval(name)))) return;
  }
  requireProfile(session, name);
  profiles.remove(name);
  output.result({ profile: name, outcome: "removed" }, `${texts.outcomes.removed}  ${name}`);
}

/** What would be out of reach for ever without this profile; undefined for nothing. */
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
    return texts.perhapsOnlySecret(clientId); // also where it is refused: a client that is disabled may be let in again
  }
}

/** The one that was named, or the one in use. */
function resolveProfileName(session: Session, requestedName: string | undefined): string {
  const name = requestedName ?? session.profiles.current;
  if (name === undefined) throw session.notLoggedIn();
  return name;
}

function publicFields(name: string, { endpoints, clientId, adminToken }: Profile) {
  return { profile: name, endpoints, clientId, isOperator: adminToken !== undefined };
}
