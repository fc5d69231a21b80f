import { isIPv6 } from "node:net";
import type { ClientOptions } from "../../client/index.ts";
import { DepositoClient } from "../../client/index.ts";
import { namedAuthority, trustAuthority } from "../authority.ts";
import { parseEndpoints } from "../endpoints.ts";
import { keptSecret } from "../kept-secret.ts";
import { shortPatience, withOtherNodes } from "../other-nodes.ts";
import { register } from "../register.ts";
import { Session } from "../session.ts";
import { changeCount, depositOne, listAll, retrieveOne } from "./actions.ts";

const clientIdForm = /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/;
/** Typed where an identifier is proposed. */
const newClient = "-";

/** Asks for the server and the client, and then repeatedly for an action, until the user quits. */
export async function takePartAsClient(outer: Session): Promise<void> {
  const session = await connect(outer);
  const { menu, prompts } = session.output.texts;
  const { select } = await prompts();
  for (;;) {
    const act = await select({
      message: menu.action,
      choices: [
        { name: menu.deposit, value: depositOne },
        { name: menu.retrieve, value: retrieveOne },
        { name: menu.change, value: changeCount },
        { name: menu.list, value: listAll },
        { name: menu.quit, value: undefined },
      ],
    });
    if (act === undefined) return;
    try {
      await act(session).finally(() => session.output.closeBoard());
    } catch (error) {
      session.tell(error);
    }
  }
}

/** Asks until a server is reached that knows the client. */
async function connect(outer: Session): Promise<Session> {
  for (;;) {
    try {
      return await identify(outer);
    } catch (error) {
      outer.tell(error);
    }
  }
}

/** The client is kept in a profile, so that its identifier is enough to come back. */
async function identify({ output, profiles, signal }: Session): Promise<Session> {
  const { menu, prompts, ask } = output.texts;
  const { input, password } = await prompts();
  const inUse = profiles.current === undefined ? undefined : profiles.find(profiles.current);
  const usual = new URL(inUse?.endpoints[0] ?? "http://127.0.0.1:4001");
  const isSecure = usual.protocol === "https:";
  const host = await input({ message: menu.host, default: `${isSecure ? "https://" : ""}${usual.hostname}` });
  const port = await input({ message: menu.port, default: usual.port || (isSecure ? "443" : "80") });
  const endpoints = parseEndpoints(`${isIPv6(host) ? `[${host}]` : host}:${port}`);
  const at = { endpoints, retry: shortPatience };
  const isUsual = endpoints.some((endpoint) => inUse?.endpoints.includes(endpoint));
  const ca = namedAuthority(undefined, process.env, output.texts) ?? (isUsual ? inUse?.ca : undefined);
  trustAuthority(ca);
  const usualClient = (isUsual ? inUse?.clientId : undefined) ?? "";
  const typed = await input({
    message: usualClient === "" ? menu.clientId : menu.usualClient,
    default: usualClient,
    validate: (text) => text === "" || text === newClient || clientIdForm.test(text) || menu.notClientId,
  });
  const clientId = typed === newClient ? "" : typed;
  const known: ClientOptions =
    clientId === ""
      ? {
          ...at,
          ...(await register(
            { ...at, adminToken: process.env["DEPOSITO_ADMIN_TOKEN"]?.trim() || undefined },
            output.texts,
          )),
        }
      : {
          ...at,
          clientId,
          secret:
            (await keptSecret({ profiles, signal }, at, clientId)) ??
            (await password({ message: ask.secret, mask: true })),
        };
  const profile = `client-${known.clientId.slice(0, 8)}`;
  const nodes = await withOtherNodes({ ...known, members: [] }, signal);
  await new DepositoClient(known).account({ signal }); // last, as `deposito login` does it
  const { secret } = known;
  const former = profiles.find(profile);
  const adminToken = former?.clientId === known.clientId ? former.adminToken : undefined;
  profiles.save(profile, { ...nodes, clientId: known.clientId, secret, ca, adminToken }, false);
  output.result(known.clientId, clientId === "" ? menu.newClient(known.clientId) : menu.knownClient(clientId));
  if (clientId === "") output.note(output.texts.keepRecovery(profile));
  return new Session({ profile }, process.env, signal);
}
