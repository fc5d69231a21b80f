/** Generates the OpenAPI 3.1 document served at `/openapi.json` from the routes and the table of problems. */

import { OpenAPIRegistry, OpenApiGeneratorV31, type ResponseConfig } from "@asteasolutions/zod-to-openapi";
import { problemDocument } from "../../../../client/wire.ts";
import { bodyProblems } from "../json-body.ts";
import { problemMediaType } from "../problems/problem-document.ts";
import { type ProblemCode, problems } from "../problems/problems.ts";
import { type AuthRule, type HttpMethod, type Route, refusesConditions } from "../route.ts";

type Document = ReturnType<OpenApiGeneratorV31["generateDocument"]>;

/** The problems that any request can get. Those of each authentication rule follow. */
const commonProblems: readonly ProblemCode[] = [
  "invalid-request",
  "no-such-route",
  "method-not-allowed",
  "headers-too-large",
  "expectation-failed",
  "too-many-requests",
  "internal-error",
];
const problemsByAuthRule: Readonly<Record<AuthRule, readonly ProblemCode[]>> = {
  none: [],
  client: ["unauthenticated", "forbidden", "no-quorum"],
  operator: ["unauthenticated", "forbidden", "no-quorum"],
  either: ["unauthenticated", "forbidden", "no-quorum"],
};
const security: Readonly<Record<AuthRule, Record<string, string[]>[]>> = {
  none: [],
  client: [{ client: [] }],
  operator: [{ operator: [] }, { root: [] }],
  either: [{ client: [] }, { operator: [] }],
};

const problemContent = { [problemMediaType]: { schema: { $ref: "#/components/schemas/Problem" } } };

/** The sections of the document. A route belongs to the first section whose prefix matches its path. */
const sections = [
  { name: "Files", pathPrefix: "/v1/files", description: "The bytes that clients deposit, by name." },
  { name: "Records", pathPrefix: "/v1/records", description: "The metadata and health of each file." },
  {
    name: "Uploads",
    pathPrefix: "/v1/uploads",
    description: "Resumable uploads of large files, using the tus protocol 1.0 (tus.io).",
  },
  { name: "Clients", pathPrefix: "/v1/clients", description: "Client accounts and their secrets." },
  { name: "Requests", pathPrefix: "/v1/requests", description: "Recent failures, live requests and activity." },
  {
    name: "Cluster",
    pathPrefix: "/v1/cluster",
    description: "The status of the nodes, and cluster administration for operators.",
  },
  { name: "Node", pathPrefix: "/", description: "One node's health checks, metrics and web pages." },
] as const;

export function openApiDocument(routes: readonly Route[]): Document {
  const registry = new OpenAPIRegistry();
  registry.registerComponent("securitySchemes", "client", {
    type: "http",
    scheme: "basic",
    description: "clientId:secret, or a session token in place of the secret",
  });
  registry.registerComponent("securitySchemes", "operator", {
    type: "http",
    scheme: "bearer",
    description: "The admin token, or a session token that it requested",
  });
  registry.registerComponent("securitySchemes", "root", {
    type: "http",
    scheme: "basic",
    description: "The id and secret of the root key",
  });
  for (const route of routes) {
    const { method, path, auth, doc } = route;
    const codes = [...(doc.problems ?? []), ...impliedProblems(route), ...problemsByAuthRule[auth], ...commonProblems];
    registry.registerPath({
      method: method as HttpMethod,
      path,
      summary: doc.summary,
      tags: sections
        .filter(({ pathPrefix }) => path.startsWith(pathPrefix))
        .slice(0, 1)
        .map(({ name }) => name),
      operationId: route.id,
      security: security[auth],
      ...(doc.request && { request: doc.request }),
      responses: {
        ...problemResponses(codes, method === "head" ? undefined : problemContent),
        ...doc.responses,
      },
    });
  }
  const document = new OpenApiGeneratorV31([problemDocument, ...registry.definitions]).generateDocument({
    openapi: "3.1.0",
    info: {
      title: "deposito",
      version: "1",
      description: "Deposit files with as many replicas as you want, and get back exactly those bytes from any node.",
    },
    tags: sections.map(({ name, description }) => ({ name, description })),
  });
  return JSON.parse(JSON.stringify(document, dropUnicodePatterns)) as Document;
}

/**
 * Removes patterns that need the `u` flag. The generator writes `/…$/u` as `…$/u`, which matches nothing, and the
 * regular expressions of Python and other languages do not support `\p{…}`.
 */
function dropUnicodePatterns(key: string, value: unknown): unknown {
  return key === "pattern" && typeof value === "string" && value.endsWith("$/u") ? undefined : value;
}

function impliedProblems(route: Route): readonly ProblemCode[] {
  const { path, doc } = route;
  const hasJson = doc.request?.body?.content["application/json"] !== undefined;
  return [
    ...(path.startsWith("/v1/") ? (["invalid-query"] as const) : []),
    ...(refusesConditions(route) ? (["invalid-header"] as const) : []),
    ...(hasJson ? bodyProblems : []),
  ];
}

/**
 * Returns one response per status, listing all problems that share it. They are plain OpenAPI objects, because there are
 * hundreds, and converting Zod schemas for each would block the event loop.
 */
function problemResponses(
  codes: readonly ProblemCode[],
  content: ResponseConfig["content"],
): Record<string, ResponseConfig> {
  const byStatus = Map.groupBy(new Set(codes), (code) => String(problems[code].status));
  return Object.fromEntries(
    Array.from(byStatus, ([status, codesOfStatus]): [string, ResponseConfig] => [
      status,
      {
        description: codesOfStatus
          .map((code) => `\`${code}\`: ${problems[code].title}. ${problems[code].remedy}`)
          .join("\n\n"),
        headers: responseHeaders(codesOfStatus),
        ...(content && { content }),
      },
    ]),
  );
}

function responseHeaders(codes: readonly ProblemCode[]): NonNullable<ResponseConfig["headers"]> {
  const header = (description: string, required: boolean) =>
    ({ schema: { type: "string", description }, required, description }) as const;
  const isRetried = (code: ProblemCode) => problems[code].retryAfterSeconds !== undefined;
  return {
    "X-Request-Id": header("The id that the client sent, or a generated one", true),
    ...(codes.some(isRetried) ? { "Retry-After": header("Seconds", codes.every(isRetried)) } : {}),
  };
}
