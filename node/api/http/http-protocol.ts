import type { Express, Request } from "express";
import { DepositoError } from "../../base/errors.ts";
import type { Protocol } from "../admission/request-pipeline.ts";
import type { ApiConfig } from "../options.ts";
import type { Authenticator } from "./authenticator.ts";
import type { ClusterEndpoints } from "./cluster-origins.ts";
import { CorsPolicy } from "./cors-policy.ts";
import { formatRawProblem } from "./problems/problem-document.ts";
import type { ProblemHandler } from "./problems/problem-handler.ts";

export interface HttpProtocolOptions extends ClusterEndpoints {
  readonly app: Express;
  readonly authenticator: Pick<Authenticator, "authenticate">;
  readonly config: Pick<ApiConfig, "corsOrigins">;
  readonly problems: ProblemHandler;
  /** The answer where no route is. */
  readonly noRoute: () => DepositoError;
}

const healthPath = /^\/(?:livez|readyz|metrics)$/;

/** The HTTP API: problem documents, and Express, which finds the route. */
export function httpProtocol(options: HttpProtocolOptions): Protocol {
  const { app, authenticator, config, problems, noRoute } = options;
  const cors = new CorsPolicy(config.corsOrigins ?? [], options);
  return {
    formatRawError: formatRawProblem,
    refusesExpectations: true,
    setCorsHeaders: (request, response) => cors.setHeaders(request, response),
    checkHeaders: (request) => checkNotMultipartForm(request) ?? cors.checkOrigin(request),
    isHealthCheck: ({ target }) => healthPath.test(target.path),
    admitOverLimit: async ({ request, response }) => {
      if (!isBearer(request))
        throw new DepositoError("too-many-requests", "this address has its share of this node's requests under way");
      await authenticator.authenticate(request, response, "operator");
    },
    // Its last handler is reached by requests for no route, and by those whose path Express cannot parse at all.
    serve: ({ request, response }) =>
      app(request, response, (error?: unknown) => problems.respond(error ?? noRoute(), request, response)),
    refuse: (error, { request, response }) => problems.respond(error, request, response),
  };
}

function isBearer({ headers }: Request): boolean {
  return /^bearer /i.test(headers.authorization ?? "");
}

/** The form's envelope would be stored around the file, or taken for JSON. */
function checkNotMultipartForm({ headers }: Request): DepositoError | undefined {
  if (!/^multipart\/form-data\b/i.test(headers["content-type"] ?? "")) return undefined;
  return new DepositoError("unsupported-media-type", "no form is taken: send the file itself, as curl -T FILE does");
}
