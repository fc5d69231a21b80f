/** Discovers the fields of a valid request, sends the request with bad values, and reports the faults. */

import assert from "node:assert/strict";
import { optionalHeaders } from "../requests/headers.ts";
import { Account, type KeyKind } from "./account.ts";
import type { DocumentedRoute } from "./api-document.ts";
import { type Changes, Fields } from "./fields.ts";
import { readBack } from "./read-back.ts";
import type { Describe, Scenario } from "./scenario.ts";
import type { WatchedNode } from "./watched-node.ts";
import { type Credentials, isRead, type RequestSpec, writeRequest } from "./write-request.ts";

/** One test case. A failure prints it, and `DEPOSITO_TEST_CASE` replays it. */
export interface Case {
  readonly request: string;
  readonly key: KeyKind;
  readonly changes: Changes;
}

/** A scenario with all its fields: its own, those of the OpenAPI document, and the headers that the node was seen to read. */
export class RequestUnderTest {
  readonly name: string;
  /** The name without the suffix that distinguishes the requests of one route. */
  readonly route: string;
  readonly key: KeyKind;
  /** The labels of the bad values of each field. */
  fields: ReadonlyMap<string, readonly string[]> = new Map();
  readonly #node: WatchedNode;
  readonly #scenario: Scenario;
  readonly #documented: ReadonlyMap<string, DocumentedRoute>;
  #headersRead: readonly string[] = [];
  #prepared: { readonly account: Account; readonly describe: Describe } | undefined;

  private constructor(node: WatchedNode, scenario: Scenario, documented: ReadonlyMap<string, DocumentedRoute>) {
    this.name = scenario.name;
    this.route = scenario.name.replace(/ \(.*/, "");
    this.key = scenario.key ?? "owner";
    this.#node = node;
    this.#scenario = scenario;
    this.#documented = documented;
  }

  /** Sends the valid request. @throws unless it succeeds, because bad values would then reach only the first check. */
  static async discover(
    node: WatchedNode,
    scenario: Scenario,
    documented: ReadonlyMap<string, DocumentedRoute>,
  ): Promise<RequestUnderTest> {
    const subject = new RequestUnderTest(node, scenario, documented);
    const { account, describe } = await subject.#prepare();
    const credentials = await account.credentials(subject.key);
    const spec = describe(new Fields(), credentials);
    const { response, faults, headersRead } = await account.send(spec, subject.key);
    const { status, body } = response;
    const { refusal } = scenario;
    const isRefused = status >= 400 || (!isRead(spec) && /"outcome":"refused"|"problem":|<Error>/.test(body));
    assert.ok(refusal === undefined ? !isRefused : body.includes(refusal), `${scenario.name}: ${status} ${body}`);
    assert.deepEqual(faults, [], scenario.name);
    // The node reads the request id before the probe sees the request.
    subject.#headersRead = [...headersRead, "x-request-id"];
    const listing = Fields.listing();
    writeRequest(listing, subject.#complete(describe, listing, credentials), credentials, 0);
    subject.fields = listing.found;
    if (!isRead(spec)) subject.#prepared = undefined;
    return subject;
  }

  /** Returns a report if the request, or reading what it stored, shows a fault. */
  async failureOf(testCase: Case): Promise<string | undefined> {
    let { faults, sent } = await this.#send(testCase);
    // Retry once: a slow disk may cause one `no-quorum`, and the JIT or the garbage collector one long tick. A fault
    // caused by the input repeats.
    if (faults.length > 0 && faults.every((fault) => /(?:stalled for|answered 503) /.test(fault)))
      ({ faults, sent } = await this.#send(testCase));
    if (faults.length === 0) return undefined;
    const shortened = JSON.stringify(sent.slice(0, 100_000)).replace(/(.{1,40}?)\1{20,}/g, "$1$1…");
    const variable = JSON.stringify(testCase).replaceAll("'", "\\u0027");
    return [`DEPOSITO_TEST_CASE='${variable}'`, `sent ${shortened.slice(0, 1500)}`, ...faults.slice(0, 3)].join("\n  ");
  }

  async #send({ key, changes }: Case): Promise<{ readonly faults: readonly string[]; readonly sent: string }> {
    const { account, describe } = await this.#prepare();
    const fields = new Fields(changes);
    const spec = this.#complete(describe, fields, await account.credentials(key));
    const { response, faults, sent } = await account.send(spec, key, fields);
    const isChanged = !isRead(spec) && response.status < 400;
    if (isChanged || faults.length > 0) this.#prepared = undefined;
    return { faults: isChanged && faults.length === 0 ? await readBack(account, spec) : faults, sent };
  }

  async #prepare(): Promise<{ readonly account: Account; readonly describe: Describe }> {
    if (this.#prepared !== undefined) return this.#prepared;
    const account = await Account.create(this.#node);
    return (this.#prepared = { account, describe: await this.#scenario.prepare(account) });
  }

  #complete(describe: Describe, fields: Fields, credentials: Credentials): RequestSpec {
    const spec = describe(fields, credentials);
    const { query, headers } = this.#documented.get(spec.route) ?? {};
    const { host: _, ...read } = optionalHeaders(this.#headersRead);
    return {
      ...spec,
      query: { ...spec.query, ...query, ...spec.query },
      headers: { ...read, ...headers, ...spec.headers },
    };
  }
}
