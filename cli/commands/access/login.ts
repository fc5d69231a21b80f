/**
 * `deposito login`: registers a new client or verifies an existing one, discovers the cluster's nodes, and saves both
 * in a profile.
 */

import type { Command } from "commander";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { type ConnectionOptions, DepositoClient, DepositoProblem, OperatorClient } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import { caOption } from "../../options/common-options.ts";
import { type OptionScope, withOptionRules } from "../../options/option-rules.ts";
import { loadCaCertificates, trustCaCertificates } from "../../profile/certificate-authority.ts";
import { discoverNodes, membersOf, shortRetry } from "../../profile/node-discovery.ts";
import { parseEndpoints } from "../../profile/parse-endpoints.ts";
import { isSameLogin, type Profile } from "../../profile/profiles.ts";
import { register } from "../../profile/register.ts";
import { findSavedSecret } from "../../profile/saved-secret.ts";
import { inSession, type Session } from "../../session.ts";

interface LoginOptions {
  readonly name?: string;
  readonly clientId?: string | undefined;
  readonly user?: string;
  readonly label?: string;
  readonly operator?: boolean;
  readonly only?: boolean;
  readonly ca?: string;
  readonly json?: boolean;
  readonly quiet?: boolean;
}

const newClient: OptionScope = {
  description: "a new client, which needs the address of a node",
  includes: (urls) => urls.length > 0,
};

export function addLogin(program: Command): void {
  withOptionRules(
    program
      .command("login [url...]")
      .summary("log in to a cluster and save the credentials in a profile")
      .description(
        "Registers a new client, or logs in as an existing one, and saves the secret in a profile that only you can read. That profile becomes " +
          "the current one. If registration is closed, asks for an id or reads DEPOSITO_CLIENT_ID. The root user and the administrators of its client also log in as operators, who manage the cluster. " +
          "Without a URL, uses the current profile and keeps its client; --operator adds the admin token to it. Without a profile, " +
          "uses the server on this machine. Passwords and secrets are read from " +
          "DEPOSITO_CLIENT_SECRET and DEPOSITO_ADMIN_TOKEN or from a prompt, never from the command line.",
      )
      .option("--name <profile>", "the profile name (default: DEPOSITO_PROFILE if set, otherwise default)")
      .option("-u, --user <name>", "log in as this user, such as the root user")
      .option("--client-id <id>", "log in as this existing client or key")
      .option("--label <text>", "a label that identifies the new client in the cluster")
      .option("--operator", "also save the admin token")
      .option("--only", "use only the given URLs; do not discover the other nodes")
      .addOption(caOption())
      .option("--json", "print one JSON object per line")
      .option("-q, --quiet", "hide progress and notes"),
    {
      "--name": "always",
      "--user": { conflicts: ["--client-id"] },
      "--client-id": "always",
      "--label": { conflicts: ["--client-id", "--user"], only: newClient },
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
  const currentName = urls.length === 0 && !session.skipsCurrentProfile ? profiles.current : undefined;
  const currentProfile = currentName === undefined ? undefined : profiles.get(currentName, texts);
  const local = urls.length === 0 && currentProfile === undefined ? await findLocalLogin(session) : undefined;
  const ca = loadCaCertificates(options.ca, process.env, texts) ?? currentProfile?.ca;
  trustCaCertificates(ca);
  const endpoints = (currentProfile ?? local)?.endpoints ?? parseEndpoints(urls.join(","));
  const connection = { endpoints, retry: shortRetry };
  const needsToken = options.operator === true || Boolean(process.env["DEPOSITO_ADMIN_TOKEN"]?.trim());
  const adminToken = needsToken
    ? await readSecret(session, "DEPOSITO_ADMIN_TOKEN", texts.questions.adminToken)
    : undefined;
  if (options.operator === true) await checkToken(session, connection, adminToken ?? "");
  const { clientId, secret, isNew } = await obtainCredentials(
    session,
    connection,
    { clientId: (currentProfile ?? local)?.clientId, ...options },
    { adminToken, rootKey: local?.rootKey },
  );
  const clientOptions = { ...connection, clientId, secret };
  const members = currentProfile === undefined ? [] : membersOf(currentProfile);
  const nodes =
    options.only === true
      ? { endpoints: connection.endpoints, members: [] }
      : await discoverNodes({ ...clientOptions, members }, signal);
  // Verify the secret last: a concurrent `profile rotate` may have saved a new one, which must not be overwritten.
  const { root, operator = root, user } = await new DepositoClient(clientOptions).account({ signal });
  const name = options.name ?? currentName ?? profiles.environmentProfile ?? "default";
  const previous = currentProfile ?? profiles.find(name);
  const savedToken =
    previous !== undefined && (currentProfile !== undefined || isSameLogin(previous, { ...nodes, clientId }))
      ? previous.adminToken
      : undefined;
  const profile: Profile = {
    ...nodes,
    clientId,
    secret,
    ca,
    isRoot: operator,
    adminToken: options.operator === true ? adminToken : savedToken,
  };
  // A profile selected by the environment applies to this shell only, so it does not become the current one.
  const renamed = profiles.save(name, profile, profiles.environmentProfile === undefined);
  if (renamed !== undefined) output.note(texts.previousProfileRenamed(renamed.clientId, renamed.name));
  output.result(
    { profile: name, clientId, endpoints: profile.endpoints },
    (user === undefined ? texts.loggedIn : texts.users.loggedIn)(clientId, profile.endpoints, name),
  );
  output.note(texts.secretSaved(profiles.file));
  if (isNew) output.note(texts.saveRecoveryHint(shellQuote(name)));
}

interface Credentials {
  readonly clientId: string;
  readonly secret: string;
}

/**
 * Returns the address of the server on this machine, and whom the environment names for it.
 * @throws {CommandError} `usage` if there is no such server
 */
async function findLocalLogin(session: Session): Promise<Profile & { readonly rootKey: Credentials | undefined }> {
  const servers = await session.findLocalServers();
  const server = servers.own();
  if (server === undefined) throw session.notLoggedIn();
  const { needsName, needsNameHint } = session.output.texts.local;
  const { certificate, api } = server.lastStart;
  if (certificate !== undefined) throw new CommandError("usage", needsName, needsNameHint(api.port));
  const rootKey = servers.rootKey();
  const clientId = process.env["DEPOSITO_CLIENT_ID"]?.trim() || rootKey?.clientId;
  return { endpoints: [server.apiUrl], clientId, rootKey };
}

/**
 * Keeps a wrong admin token from overwriting the saved one.
 * @throws {CommandError} `refused` if the cluster rejects the token
 */
async function checkToken(
  { output, signal }: Session,
  connection: ConnectionOptions,
  adminToken: string,
): Promise<void> {
  try {
    await new OperatorClient({ ...connection, adminToken }).cluster({ signal });
  } catch (error) {
    if (!(error instanceof DepositoProblem) || error.slug !== "unauthenticated") throw error;
    throw new CommandError("refused", output.texts.wrongToken, output.texts.wrongTokenHint);
  }
}

/**
 * Returns the given client with its secret, or registers a new client if no id is given. If registration is closed, the
 * id comes from the environment or a prompt.
 */
async function obtainCredentials(
  session: Session,
  connection: ConnectionOptions,
  options: LoginOptions,
  { adminToken, rootKey }: { readonly adminToken?: string | undefined; readonly rootKey?: Credentials | undefined },
): Promise<Credentials & { readonly isNew: boolean }> {
  const { user, label } = options;
  const clientId = user ?? options.clientId;
  const { questions } = session.output.texts;
  if (clientId === undefined) {
    try {
      return { ...(await register({ ...connection, label, adminToken }, session.output.texts)), isNew: true };
    } catch (error) {
      // A label or a token asks for a new client, so an existing one is no substitute.
      const isClosed = error instanceof CommandError && label === undefined && adminToken === undefined;
      const existing = isClosed ? await readClientId(session) : undefined;
      if (existing === undefined) throw error;
      return await obtainCredentials(session, connection, { user: existing }, {});
    }
  }
  if (clientId === rootKey?.clientId) return { ...rootKey, isNew: false };
  return {
    clientId,
    isNew: false,
    secret:
      (await findSavedSecret(session, connection, clientId)) ??
      (await readSecret(session, "DEPOSITO_CLIENT_SECRET", user === undefined ? questions.secret : questions.password)),
  };
}

/** Reads the id to log in with from the environment, or prompts for it. Undefined if there is none. */
async function readClientId({ output, signal }: Session): Promise<string | undefined> {
  const value = process.env["DEPOSITO_CLIENT_ID"]?.trim();
  if (value || !process.stdin.isTTY) return value || undefined;
  const { input } = await output.texts.prompts();
  return (await input({ message: output.texts.questions.keyId }, { signal })).trim() || undefined;
}

/** Reads a secret from the environment variable, or prompts for it. */
async function readSecret({ output, signal }: Session, variable: string, question: string): Promise<string> {
  const value = process.env[variable]?.trim(); // trimmed, as in the other commands
  if (value) return value;
  const { texts } = output;
  if (!process.stdin.isTTY)
    throw new CommandError("usage", texts.cannotPrompt(variable), texts.cannotPromptHint(variable));
  const { password } = await texts.prompts();
  return await password({ message: question, mask: true }, { signal });
}
