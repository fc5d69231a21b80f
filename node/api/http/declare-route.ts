/**
 * Declares a route. Each step adds one input to the OpenAPI entry, to the parsing and to the type of the handler's
 * argument, so the three cannot disagree. The last step gives the response and the handler:
 *
 *   operatorRoute("setWebhook", "put", "/v1/cluster/webhooks/{webhook}")
 *     .describe("Add a webhook, or replace its definition")
 *     .parameter(webhookParameter)
 *     .body(webhookDefinition, config.limits)
 *     .json(200, "The webhook", webhookEntry, ({ name, body }) => …)
 *
 * Steps run in the order in which they are written. Above, a request with a bad name and a bad body is refused for its
 * name, and its body is never read.
 */

import { z } from "zod";
import { invariant } from "../../base/invariant.ts";
import type { Consent } from "../../service/request/consent.ts";
import type { Grant } from "../../service/request/grant.ts";
import type { OptimisticGrant } from "../../service/types.ts";
import type { Exchange } from "../exchange.ts";
import { sendCompressedJson, sendEmpty, sendJson } from "../response.ts";
import { sendCompressedLongJson, type WithLongLists } from "../transfer/long-json.ts";
import { sendJsonWithKeepAlive } from "../transfer/slow-response.ts";
import { consentHeader, consentOf } from "./consent.ts";
import { type JsonBodyOptions, readJson } from "./json-body.ts";
import { jsonResponse } from "./openapi/common-schemas.ts";
import type { PathParameter } from "./path-parameters.ts";
import type { ProblemCode } from "./problems/problems.ts";
import type { Route, RouteBase, RouteDoc } from "./route.ts";
import { readQuery } from "./validation.ts";

type Call = { readonly exchange: Exchange };
export type ClientCall = Call & { readonly grant: Grant };
type EitherCall = Call & { readonly grant: Grant | undefined; readonly root: Grant | undefined };
type Handler<Input, Result> = (input: Input) => Promise<Result> | Result;
/** Makes the route. Its handler runs the steps so far, and passes their results to `handle`. */
type Build<Input> = (base: RouteBase, handle: Handler<Input, void>) => Route;

/** Starts a route for clients. `RouteBase` explains the arguments. */
export function clientRoute(id: string, method: Route["method"], path: string, actions: Route["actions"]) {
  return start<ClientCall>({ id, method, path, actions }, (base, handle) => {
    return { ...base, auth: "client", handle: (exchange: Exchange, grant: Grant) => handle({ exchange, grant }) };
  });
}

/** Starts a route for clients whose handler runs before the read barrier. `Route` says what such a handler must do. */
export function optimisticRoute(id: string, method: Route["method"], path: string, actions: Route["actions"]) {
  return start<Call & OptimisticGrant>({ id, method, path, actions }, (base, handle) => ({
    ...base,
    auth: "client",
    handleOptimistically: (exchange, { grant, confirm }) => handle({ exchange, grant, confirm }),
  }));
}

/** Starts a route for both clients and operators. `Route` explains the handler's `grant` and `root`. */
export function eitherRoute(id: string, method: Route["method"], path: string, actions: Route["actions"]) {
  return start<EitherCall>({ id, method, path, actions }, (base, handle) => {
    return { ...base, auth: "either", handle: (exchange, grant, root) => handle({ exchange, grant, root }) };
  });
}

/** Starts a route for operators. */
export function operatorRoute(id: string, method: Route["method"], path: string) {
  return start<Call>({ id, method, path, actions: [] }, (base, handle) => {
    return { ...base, auth: "operator", handle: (exchange: Exchange) => handle({ exchange }) };
  });
}

/** Starts a route that needs no credentials. */
export function openRoute(id: string, method: Route["method"], path: string) {
  return start<Call>({ id, method, path, actions: [] }, (base, handle) => {
    return { ...base, auth: "none", handle: (exchange: Exchange) => handle({ exchange }) };
  });
}

function start<Input extends Call>(base: Omit<RouteBase, "doc">, build: Build<Input>) {
  return {
    /** Gives the route's summary, and begins its steps. */
    describe: (summary: string) => new Declaration({ ...base, doc: { summary, responses: {} } }, build),
    /** Ends the declaration of an upload or a download. There are no steps: the handler reads the request. */
    transfer: (doc: RouteDoc, handle: Handler<Input, void>, flags?: Pick<RouteBase, "readsConditions">) =>
      build({ ...base, ...flags, doc }, handle),
  };
}

class Declaration<Input extends Call> {
  readonly #base: RouteBase;
  readonly #build: Build<Input>;

  constructor(base: RouteBase, build: Build<Input>) {
    this.#base = base;
    this.#build = build;
  }

  /** Documents the problems beyond those that the path, the authentication rule and a JSON body imply. */
  problems(...problems: readonly ProblemCode[]): Declaration<Input> {
    return this.#document({ problems: [...(this.#base.doc.problems ?? []), ...problems] });
  }

  /** Only documents the headers. The handler reads them, usually through `requestContextOf`. */
  headers(headers: z.ZodObject): Declaration<Input> {
    const earlier = this.#base.doc.request?.headers;
    return this.#documentRequest({ headers: earlier instanceof z.ZodObject ? earlier.extend(headers.shape) : headers });
  }

  /** For a route whose operation can have consequences. The handler passes `consent` on to that operation. */
  consent(): Declaration<Input & { readonly consent: Consent }> {
    return this.problems("consent-required", "invalid-header")
      .headers(consentHeader)
      .read(({ exchange }) => ({ consent: consentOf(exchange.request) }));
  }

  /** See `RouteBase.replacesSecret`. */
  replacesSecret(): Declaration<Input> {
    return new Declaration({ ...this.#base, replacesSecret: true }, this.#build);
  }

  /** Reads the path's only parameter. */
  parameter<Fields extends object>({ schema, parse }: PathParameter<Fields>): Declaration<Input & Fields> {
    const [prefix = "", key, suffix = "", ...others] = this.#base.path.split(/[{}]/);
    invariant(key !== undefined && others.length === 0, () => `${this.#base.path} must have exactly one parameter`);
    return this.#documentRequest({ params: z.object({ [key]: schema }) }).read(({ exchange: { target } }) =>
      parse(target.path.slice(prefix.length, target.path.length - suffix.length)),
    );
  }

  query<Query>(schema: z.ZodObject & z.ZodType<Query>): Declaration<Input & { readonly query: Query }> {
    return this.#documentRequest({ query: schema }).read(({ exchange }) => ({
      query: readQuery<Query>(exchange, schema),
    }));
  }

  /** Reads a JSON body. `doc` is what the OpenAPI document says about the body, besides its schema. */
  body<Body>(
    schema: z.ZodType<Body>,
    options: JsonBodyOptions,
    doc: { readonly required?: boolean; readonly description?: string } = { required: options.isOptional !== true },
  ): Declaration<Input & { readonly body: Body }> {
    return this.#documentRequest({ body: { ...doc, content: { "application/json": { schema } } } }).#step<
      Input & { readonly body: Body }
    >(async (input, next) => next({ ...input, body: await readJson(input.exchange, schema, options) }));
  }

  /** Adds fields to the handler's argument. For an input, such as a header, that must be parsed before a later step. */
  read<Fields extends object>(parse: (input: Input) => Fields): Declaration<Input & Fields> {
    return this.#step<Input & Fields>((input, next) => next(Object.assign(input, parse(input))));
  }

  /** Refuses or delays the request before a later step. For example, a rate limit applies before the body is read. */
  guard(check: Handler<Input, unknown>): Declaration<Input> {
    return this.#step<Input>(async (input, next) => {
      await check(input);
      await next(input);
    });
  }

  /** Ends the declaration. The handler returns the response's document. */
  json<Json>(
    status: 200 | 201 | 202,
    description: string,
    schema: z.ZodType<Json>,
    handle: Handler<Input, NoInfer<Json>>,
  ): Route {
    return this.respond({ [status]: jsonResponse(description, schema) }, async (input) =>
      sendJson(input.exchange, status, await handle(input)),
    );
  }

  /** Like `json`, with status 200 and compression. Never use it for secrets (BREACH attack). */
  largeJson<Json>(description: string, schema: z.ZodType<Json>, handle: Handler<Input, NoInfer<Json>>): Route {
    return this.respond({ 200: jsonResponse(description, schema) }, async (input) =>
      sendCompressedJson(input.exchange, await handle(input)),
    );
  }

  /** Like `largeJson`, for a document with a list of any length. */
  longJson<Json>(
    description: string,
    schema: z.ZodType<Json>,
    handle: Handler<Input, WithLongLists<NoInfer<Json>>>,
  ): Route {
    return this.respond({ 200: jsonResponse(description, schema) }, async (input) =>
      sendCompressedLongJson(input.exchange, await handle(input)),
    );
  }

  /** Like `json`, with status 200. Keeps the connection alive while the handler works. */
  slowJson<Json>(
    description: string,
    schema: z.ZodType<Json>,
    handle: (input: Input) => Promise<NoInfer<Json>>,
  ): Route {
    return this.respond({ 200: jsonResponse(description, schema) }, (input) =>
      sendJsonWithKeepAlive(input.exchange, handle(input), { maxBytes: Number.POSITIVE_INFINITY }),
    );
  }

  /** Ends the declaration of a route that responds with 204. */
  empty(description: string, handle: Handler<Input, unknown>): Route {
    return this.respond({ 204: { description } }, async (input) => {
      await handle(input);
      sendEmpty(input.exchange, 204);
    });
  }

  /** Ends the declaration. The handler sends the response, because it chooses the status, headers or format. */
  respond(responses: RouteDoc["responses"], handle: Handler<Input, void>): Route {
    return this.#build(this.#document({ responses }).#base, handle);
  }

  #step<Next extends Call>(run: (input: Input, next: Handler<Next, void>) => Promise<void> | void): Declaration<Next> {
    return new Declaration<Next>(this.#base, (base, next) => this.#build(base, (input) => run(input, next)));
  }

  #document(part: Partial<RouteDoc>): Declaration<Input> {
    return new Declaration({ ...this.#base, doc: { ...this.#base.doc, ...part } }, this.#build);
  }

  #documentRequest(part: RouteDoc["request"]): Declaration<Input> {
    return this.#document({ request: { ...this.#base.doc.request, ...part } });
  }
}
