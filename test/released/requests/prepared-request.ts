/** Prepares a scenario of `test/inputs/` on the node of one build, and sends variations of its request. */

import { brotliDecompressSync, gunzipSync } from "node:zlib";
import { Account, type AccountNode } from "../../inputs/support/account.ts";
import type { DocumentedRoute } from "../../inputs/support/api-document.ts";
import { Fields, Optional } from "../../inputs/support/fields.ts";
import { exchange, headOf, type RawResponse } from "../../inputs/support/raw-exchange.ts";
import type { Scenario } from "../../inputs/support/scenario.ts";
import { type Credentials, protocolOf, writeRequest } from "../../inputs/support/write-request.ts";
import type { Answer } from "../answers.ts";
import type { BuildServer } from "../server.ts";
import type { Outline, Variation } from "./variations.ts";

export interface PreparedRequest {
  outline(): Outline;
  send(variation: Variation): Promise<Answer & { readonly sent: string }>;
}

export function nodeOf({ ports, adminToken }: BuildServer): AccountNode {
  return {
    ports,
    adminToken,
    send: async (request) => ({
      response: await exchange(ports[request.protocol], request),
      headersRead: [],
      faults: [],
    }),
  };
}

/** @throws {SetUpError} if the build lacks something that the scenario needs */
export async function prepareRequest(
  node: AccountNode,
  scenario: Scenario,
  documented: ReadonlyMap<string, DocumentedRoute>,
): Promise<PreparedRequest> {
  const account = await Account.create(node);
  const describe = await scenario.prepare(account);
  const ownKey = await account.credentials(scenario.key ?? "owner");
  const write = (fields: Fields, credentials: Credentials, edit?: Variation["beforeSigning"]) => {
    const own = describe(fields, credentials);
    const { query, headers } = documented.get(own.route) ?? {};
    const spec = { ...own, query: { ...query, ...own.query }, headers: { ...headers, ...own.headers } };
    return { spec, request: writeRequest(fields, edit?.(spec) ?? spec, credentials, node.ports[protocolOf(spec)]) };
  };
  return {
    outline() {
      const [sent, all] = [new FieldNames("sent"), new FieldNames("all")];
      const { spec } = write(sent, ownKey);
      write(all, ownKey);
      return { spec, sentFields: [...sent.names], omittedFields: [...all.names.difference(sent.names)] };
    },
    async send({ key, changes, beforeSigning, afterSigning }) {
      const credentials = key === undefined ? ownKey : await account.credentials(key);
      const signed = write(new Fields(changes), credentials, beforeSigning).request;
      const request = afterSigning?.(signed) ?? signed;
      return { ...answerOf((await node.send(request)).response), sent: headOf(request) + request.body };
    },
  };
}

/** Records the fields that can be left out. `Fields.listing()` does not tell which of them the valid request has. */
class FieldNames extends Fields {
  readonly names = new Set<string>();
  readonly #scope: "sent" | "all";

  constructor(scope: "sent" | "all") {
    super();
    this.#scope = scope;
  }

  override included<T>(name: string, value: T | Optional<T>): T | undefined {
    return this.#scope === "all" && value instanceof Optional ? value.value : super.included(name, value);
  }

  override copies(name: string, written: string): readonly string[] {
    this.names.add(name);
    return [written];
  }
}

function answerOf({ status, head, body }: RawResponse): Answer {
  const lines = Array.from(
    head.matchAll(/\r\n([^:]+): ([^\r]*)/g),
    ([, name = "", value]) => [name.toLowerCase(), value] as const,
  );
  const headers = Object.fromEntries(lines);
  // How much of a stream has arrived is a matter of chance.
  if (body === "" || headers["content-type"]?.startsWith("text/event-stream")) return { status, headers, text: "" };
  const bytes = Buffer.from(headers["transfer-encoding"] === "chunked" ? joinChunks(body) : body, "latin1");
  const decode = { gzip: gunzipSync, br: brotliDecompressSync }[headers["content-encoding"] ?? ""];
  return { status, headers, text: (decode?.(bytes) ?? bytes).toString() };
}

function joinChunks(body: string): string {
  const start = body.indexOf("\r\n") + 2;
  const end = start + Number.parseInt(body, 16);
  return end > start ? body.slice(start, end) + joinChunks(body.slice(end + 2)) : "";
}
