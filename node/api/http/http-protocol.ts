/** Plugs the HTTP API into `RequestPipeline`: Express does the routing, and errors become problem documents. */

import type { Express, Request } from "express";
import { DepositoError } from "../../base/errors.ts";
import type { Protocol } from "../admission/request-pipeline.ts";
import { redirectEscapedLink } from "../escaped-links.ts";
import type { ApiConfig } from "../options.ts";
import { type Authenticator, claimedIdOf } from "./authenticator.ts";
import type { ClusterEndpoints } from "./cluster-origins.ts";
import { CorsPolicy } from "./cors-policy.ts";
import { formatRawProblem } from "./problems/problem-document.ts";
import type { ProblemHandler } from "./problems/problem-handler.ts";
import type { S3UrlOptions } from "./s3-url.ts";
import { checkNotS3, sendWrongPort, WrongPortError } from "./wrong-port.ts";

export interface HttpProtocolOptions extends ClusterEndpoints {
  readonly app: Express;
  readonly authenticator: Pick<Authenticator, "authenticate">;
  readonly config: Pick<ApiConfig, "corsOrigins">;
  readonly problems: ProblemHandler;
  /** Unknown while the node is starting. */
  readonly s3Ports?: S3UrlOptions;
  /** Creates the error for a request that matches no route. */
  readonly noRoute: () => DepositoError;
}

const healthPath = /^\/(?:livez|readyz|stopz|metrics)$/;

export function httpProtocol(options: HttpProtocolOptions): Protocol {
  const { app, authenticator, config, problems, noRoute } = options;
  const cors = new CorsPolicy(config.corsOrigins ?? [], options);
  return {
    api: "http",
    operationOf: ({ response: { locals } }) => (locals.route === "none" ? "Unknown" : locals.route),
    claimedIdOf: ({ request }) => claimedIdOf(request),
    formatRawError: formatRawProblem,
    refusesExpectations: true,
    setCorsHeaders: (request, response) => cors.setHeaders(request, response),
    checkHeaders: (request) =>
      (options.s3Ports && checkNotS3(options.s3Ports, request)) ??
      checkNotMultipartForm(request) ??
      cors.checkOrigin(request),
    isHealthCheck: ({ target }) => healthPath.test(target.path),
    skipQueue: ({ request, response }) =>
      isBearer(request) ? authenticator.authenticate(request, response, "operator") : undefined,
    serve: (exchange) => {
      if (redirectEscapedLink(exchange)) return;
      const { request, response } = exchange;
      // The final callback runs for requests that match no route, and for paths that Express cannot parse.
      app(request, response, (error?: unknown) => problems.respond(error ?? noRoute(), request, response));
    },
    refuse: (error, exchange) =>
      error instanceof WrongPortError
        ? sendWrongPort(exchange, error)
        : problems.respond(error, exchange.request, exchange.response),
  };
}

function isBearer({ headers }: Request): boolean {
  return /^bearer /i.test(headers.authorization ?? "");
}

/** Refuses multipart forms, whose envelope would be stored as part of the file or parsed as JSON. */
function checkNotMultipartForm({ headers }: Request): DepositoError | undefined {
  if (!/^multipart\/form-data\b/i.test(headers["content-type"] ?? "")) return undefined;
  return new DepositoError(
    "unsupported-media-type",
    "multipart forms are not supported: send the file itself, as curl -T FILE does",
  );
}
