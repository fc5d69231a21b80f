import type { Command } from "commander";
import { type ConnectionOptions, DepositoClient, DepositoProblem, OperatorClient } from "../../client/index.ts";
import { namedAuthority, trustAuthority } from "../authority.ts";
import { CommandError } from "../command-error.ts";
import { parseEndpoints } from "../endpoints.ts";
import { keptSecret } from "../kept-secret.ts";
import { type Scope, withOptionRules } from "../option-rules.ts";
import { authorityOption } from "../options.ts";
import { membersOf, shortPatience, withOtherNodes } from "../other-nodes.ts";
import type { Profile } from "../profiles.ts";
import { register } from "../register.ts";
import { inSession, type Session } from "../session.ts";
import { shellWord } from "../shell-word.ts";

interface LoginOptions {
  readonly name?: string;
  readonly clientId?: string | undefined;
  readonly label?: string;
  readonly operator?: boolean;
  readonly only?: boolean;
  readonly ca?: string;
  readonly json?: boolean;
  readonly quiet?: boolean;
}

const newClient: Scope = {
  description: "a new client, which needs the address of a node",
  includes: (urls) => urls.length > 0,
};

export function addLogin(program: Command): void {
  withOptionRules(
    program
      .command("login [url...]")
      .summary("make yourself known to a cluster, and remember it")
      .description(
        "Registers a new client, or takes the one you have, and keeps its secret in a profile that only you can read. The profile is used " +
          "from then on. Without an address, the client of the profile in use goes on, and --operator adds the admin token. Secrets are asked " +
          "for, or come from DEPOSITO_CLIENT_SECRET and DEPOSITO_ADMIN_TOKEN; never from the command line.",
      )
      .option("--name <profile>", "what to call the profile; if left out, as DEPOSITO_PROFILE says, or default")
      .option("--client-id <id>", "go on as this client")
      .option("--label <text>", "what a new client is called in the cluster")
      .option("--operator", "keep the admin token, too")
      .option("--only", "use only the nodes that are named, not the others that they know")
      .addOption(authorityOption())
      .option("--json", "one JSON object per line, for programs")
      .option("-q, --quiet", "no progress and no notes"),
    {
      "--name": "always",
      "--client-id": "always",
      "--label": { conflicts: ["--client-id"], only: newClient },
      "--operator": "always",
      "--only": "always",
      "--ca": "always",
      "--json": "always",
      "--quiet": "always",
    },
  ).action((urls: string[], options: LoginOptions) => inSession(options, (session) => login(session, urls, options)));
}

async function login(session: Session, urls: readonly string[], options: LoginOptions): Promise<void> {
  const { output, profiles, signal } = session;
  const { texts } = output;
  const inUse = urls.length === 0 ? profiles.current : undefined;
  const standing = inUse === undefined ? undefined : profiles.get(inUse, texts);
  if (urls.length === 0 && standing === undefined) throw session.notLoggedIn();
  const ca = namedAuthority(options.ca, process.env, texts) ?? standing?.ca;
  trustAuthority(ca);
  const at = { endpoints: standing?.endpoints ?? parseEndpoints(urls.join(",")), retry: shortPatience };
  const needsToken = options.operator === true || Boolean(process.env["DEPOSITO_ADMIN_TOKEN"]?.trim());
  const adminToken = needsToken ? await secretFrom(session, "DEPOSITO_ADMIN_TOKEN", texts.ask.adminToken) : undefined;
  if (options.operator === true) await checkToken(session, at, adminToken ?? "");
  const { clientId, secret } = await identify(session, at, { clientId: standing?.clientId, ...options }, adminToken);
  const known = { ...at, clientId, secret };
  const members = standing === undefined ? [] : membersOf(standing);
  const nodes =
    options.only === true
      ? { endpoints: at.endpoints, members: [] }
      : await withOtherNodes({ ...known, members }, signal);
  // Last, because `profile rotate` may have kept a new secret meanwhile, which the old one must not replace.
  await new DepositoClient(known).account({ signal });
  const name = options.name ?? inUse ?? profiles.named ?? "default";
  const former = standing ?? profiles.find(name);
  const keptToken = standing !== undefined || former?.clientId === clientId ? former?.adminToken : undefined;
  const profile: Profile = {
    ...nodes,
    clientId,
    secret,
    ca,
    adminToken: options.operator === true ? adminToken : keptToken,
  };
  // A profile that the environment names is used here only.
  const other = profiles.save(name, profile, profiles.named === undefined);
  if (other !== undefined) output.note(texts.otherKept(other.clientId, other.name));
  output.result(
    { profile: name, clientId, endpoints: profile.endpoints },
    texts.loggedIn(clientId, profile.endpoints, name),
  );
  output.note(texts.secretKept(profiles.file));
  if (standing === undefined && options.clientId === undefined) output.note(texts.keepRecovery(shellWord(name)));
}

/** @throws {CommandError} `refused` for a token that is not the cluster's, which would take the place of the right one */
async function checkToken({ output, signal }: Session, at: ConnectionOptions, adminToken: string): Promise<void> {
  try {
    await new OperatorClient({ ...at, adminToken }).cluster({ signal });
  } catch (error) {
    if (!(error instanceof DepositoProblem) || error.slug !== "unauthenticated") throw error;
    throw new CommandError("refused", output.texts.wrongToken, output.texts.wrongTokenHint);
  }
}

/** The client that was named, with its secret, or a new one. */
async function identify(
  session: Session,
  at: ConnectionOptions,
  { clientId, label }: LoginOptions,
  adminToken: string | undefined,
): Promise<{ readonly clientId: string; readonly secret: string }> {
  if (clientId === undefined) return await register({ ...at, label, adminToken }, session.output.texts);
  return {
    clientId,
    secret:
      (await keptSecret(session, at, clientId)) ??
      (await secretFrom(session, "DEPOSITO_CLIENT_SECRET", session.output.texts.ask.secret)),
  };
}

/** From the environment, or from the person. */
async function secretFrom({ output, signal }: Session, variable: string, question: string): Promise<string> {
  const given = process.env[variable]?.trim(); // as other commands take it
  if (given) return given;
  const { texts } = output;
  if (!process.stdin.isTTY) throw new CommandError("usage", texts.cannotAsk(variable), texts.cannotAskHint(variable));
  const { password } = await texts.prompts();
  return await password({ message: question, mask: true }, { signal });
}
