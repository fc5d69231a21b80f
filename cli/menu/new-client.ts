/**
 * Registers a client for the menu. A `deposito server` lets only operators do that. An operator's credentials serve for
 * this one request and never leave this file, so no profile can keep them.
 */

import { type ConnectionOptions, DepositoProblem, OperatorClient, type RegisteredClient } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import { localOperator } from "../local/local-operator.ts";
import { register } from "../profile/register.ts";
import type { Session } from "../session.ts";

/** Prompts only if no other way is open. @throws {CommandError} `refused` if the credentials are not an operator's */
export async function registerNewClient(session: Session, connection: ConnectionOptions): Promise<RegisteredClient> {
  return (
    (await registerAtOwnServer(session, connection)) ??
    (await registerIfOpen(session, connection)) ??
    (await registerAsOperator(session, connection))
  );
}

/** Returns undefined unless this user runs the server, and its directory has the admin token that it uses. */
async function registerAtOwnServer(
  session: Session,
  { endpoints: [endpoint] }: ConnectionOptions,
): Promise<RegisteredClient | undefined> {
  const server = endpoint === undefined ? undefined : (await session.findLocalServers()).ownAt(endpoint);
  if (!server?.secrets["DEPOSITO_ADMIN_TOKEN"]) return undefined;
  return await addClientUnlessRefused(session, () => localOperator(server, {}));
}

/** Returns undefined if only operators can register clients, and no admin token is set. */
async function registerIfOpen(
  { output }: Session,
  connection: ConnectionOptions,
): Promise<RegisteredClient | undefined> {
  const adminToken = process.env["DEPOSITO_ADMIN_TOKEN"]?.trim() || undefined;
  try {
    return await register({ ...connection, adminToken }, output.texts);
  } catch (error) {
    if (error instanceof CommandError && adminToken === undefined) return undefined;
    throw error;
  }
}

async function registerAsOperator(session: Session, connection: ConnectionOptions): Promise<RegisteredClient> {
  const { menu, questions, prompts } = session.output.texts;
  const { input, password } = await prompts();
  session.output.note(menu.needsOperator);
  const clientId = (await input({ message: menu.operator })).trim();
  // A cluster that runs from a configuration file may have no root user.
  const message = clientId === "" ? questions.adminToken : questions.password;
  const secret = await password({ message, mask: true });
  const credentials = clientId === "" ? { adminToken: secret.trim() } : { clientId, secret };
  const registered =
    secret.trim() === ""
      ? undefined
      : await addClientUnlessRefused(session, () => new OperatorClient({ ...connection, ...credentials }));
  if (registered === undefined) throw new CommandError("refused", menu.notOperator, menu.notOperatorHint);
  return registered;
}

/** `connect` itself refuses a token that cannot be sent in a header. */
async function addClientUnlessRefused(
  { signal }: Session,
  connect: () => OperatorClient,
): Promise<RegisteredClient | undefined> {
  try {
    return await connect().addClient({ signal });
  } catch (error) {
    if (error instanceof DepositoProblem && (error.slug === "unauthenticated" || error.slug === "forbidden"))
      return undefined;
    throw error;
  }
}
