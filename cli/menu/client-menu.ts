/** The client side of the interactive menu: logs in to a server, then offers the actions in `actions.ts`. */

import { isIPv6 } from "node:net";
import type { ClientOptions } from "../../client/index.ts";
import { DepositoClient } from "../../client/index.ts";
import { parseClientId } from "../../node/base/ids.ts";
import { parseKeyName } from "../../node/catalog/model/key-names.ts";
import { loadCaCertificates, trustCaCertificates } from "../profile/certificate-authority.ts";
import { discoverNodes, shortRetry } from "../profile/node-discovery.ts";
import { parseEndpoints } from "../profile/parse-endpoints.ts";
import { isSameLogin } from "../profile/profiles.ts";
import { findSavedSecret } from "../profile/saved-secret.ts";
import { Session } from "../session.ts";
import { changeReplicaCount, depositOne, listAll, retrieveOne } from "./actions.ts";
import { runLendMenu } from "./lend-menu.ts";
import { registerNewClient } from "./new-client.ts";

/** Typed to register a new client when the prompt defaults to an existing id. */
const newClient = "-";

/** Prompts for the server and the client, then for one action after another until the user quits. */
export async function runClientMenu(outer: Session): Promise<void> {
  const session = await connect(outer);
  const { menu, lending, prompts } = session.output.texts;
  const { select } = await prompts();
  for (;;) {
    const action = await select({
      message: menu.action,
      choices: [
        { name: menu.deposit, value: depositOne },
        { name: menu.retrieve, value: retrieveOne },
        { name: menu.change, value: changeReplicaCount },
        { name: menu.list, value: listAll },
        { name: lending.choice, value: runLendMenu },
        { name: menu.quit, value: undefined },
      ],
    });
    if (action === undefined) return;
    try {
      await action(session).finally(() => session.output.closeProgress());
    } catch (error) {
      session.warn(error);
    }
  }
}

/** Repeats the login prompts until a login succeeds. */
async function connect(outer: Session): Promise<Session> {
  for (;;) {
    try {
      return await promptLogin(outer);
    } catch (error) {
      outer.warn(error);
    }
  }
}

/** Logs in and saves the client in a profile, so that its id alone is enough to reconnect. */
async function promptLogin(session: Session): Promise<Session> {
  const { output, profiles, signal } = session;
  const { menu, prompts, questions } = output.texts;
  const { input, password } = await prompts();
  const currentProfile = profiles.current === undefined ? undefined : profiles.find(profiles.current);
  const defaultUrl = new URL(
    currentProfile?.endpoints[0] ?? (await session.findLocalServers()).urls[0] ?? "http://127.0.0.1:4001",
  );
  const isSecure = defaultUrl.protocol === "https:";
  const host = await input({ message: menu.host, default: `${isSecure ? "https://" : ""}${defaultUrl.hostname}` });
  const port = await input({ message: menu.port, default: defaultUrl.port || (isSecure ? "443" : "80") });
  const endpoints = parseEndpoints(`${isIPv6(host) ? `[${host}]` : host}:${port}`);
  const connection = { endpoints, retry: shortRetry };
  const isCurrentCluster = endpoints.some((endpoint) => currentProfile?.endpoints.includes(endpoint));
  const ca =
    loadCaCertificates(undefined, process.env, output.texts) ?? (isCurrentCluster ? currentProfile?.ca : undefined);
  trustCaCertificates(ca);
  const defaultClientId = (isCurrentCluster ? currentProfile?.clientId : undefined) ?? "";
  const typed = await input({
    message: defaultClientId === "" ? menu.clientId : menu.clientIdWithDefault,
    default: defaultClientId,
    validate: (text) => text === "" || text === newClient || isIdentifier(text) || menu.invalidClientId,
  });
  const wantsNew = typed === "" || typed === newClient;
  const registered = wantsNew ? await registerNewClient(session, connection) : undefined;
  const clientId = registered?.clientId ?? typed;
  const clientOptions: ClientOptions = {
    ...connection,
    clientId,
    secret:
      registered?.secret ??
      (await findSavedSecret({ profiles, signal }, connection, clientId)) ??
      (await password({ message: questions.password, mask: true })),
  };
  const profile = `client-${clientOptions.clientId.slice(0, 8)}`;
  const nodes = await discoverNodes({ ...clientOptions, members: [] }, signal);
  await new DepositoClient(clientOptions).account({ signal }); // verified last, as in `deposito login`
  const { secret } = clientOptions;
  const previous = profiles.find(profile);
  const adminToken = previous !== undefined && isSameLogin(previous, clientOptions) ? previous.adminToken : undefined;
  profiles.save(profile, { ...nodes, clientId: clientOptions.clientId, secret, ca, adminToken }, false);
  output.result(
    clientOptions.clientId,
    registered === undefined ? menu.knownClient(clientId) : menu.newClient(clientId),
  );
  if (registered !== undefined) output.note(output.texts.saveRecoveryHint(profile));
  return new Session({ profile }, process.env, signal);
}

function isIdentifier(text: string): boolean {
  return (parseClientId(text) ?? parseKeyName(text)) !== undefined;
}
