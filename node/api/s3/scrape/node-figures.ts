/**
 * The figures that each node counts for itself: S3 requests, traffic and its process. Every node has its own series,
 * whichever node is scraped. A sum would fall when one node restarts, and Prometheus would take all the rest for new.
 */

import type { NodeCounters, ProcessFigure } from "../../../base/telemetry/node-counters.ts";
import { endpointOf, minioNameOf } from "../minio-compat.ts";
import { operationOfRoute } from "../request/describe.ts";
import type { Figure, Figures, Labels, Sample } from "./figure.ts";

const requestGroup = "api/requests";

function apiOf(route: string): string {
  return minioNameOf(operationOfRoute(route));
}

/** MinIO writes three decimals. A finer bound keeps its fourth. */
function boundOf(seconds: number | null): string {
  return seconds?.toFixed(4).replace(/0$/, "") ?? "+Inf";
}

/** Samples with the same labels add up. */
function perNode(read: (counters: NodeCounters, round: Figures["round"]) => readonly Sample[]): Figure["read"] {
  return ({ shown, counters, round }) =>
    shown.flatMap((node) => {
      const counted = counters.get(node.member.id);
      if (counted === undefined) return [];
      const place = { drive: node.member.id, server: endpointOf(node) };
      return read(counted, round).map(([labels, value]): Sample => [{ ...labels, ...place }, value]);
    });
}

/** The two versions label a request differently. */
function requestFigure(
  [v2, v3]: readonly [string, string],
  help: string,
  read: (
    counters: NodeCounters,
    labelsOf: (operation?: string) => Labels,
    round: Figures["round"],
  ) => readonly Sample[],
): readonly Figure[] {
  const labeled = (labelsOf: (operation?: string) => Labels) => ({
    help,
    isCounter: true,
    read: perNode((counters, round) => read(counters, labelsOf, round)),
  });
  return [
    {
      ...labeled((name) => (name === undefined ? {} : { api: name.toLowerCase() })),
      v2: [`minio_s3_${v2}`, "cluster", "node"],
    },
    { ...labeled((name) => ({ ...(name !== undefined && { name }), type: "s3" })), v3: [requestGroup, v3] },
  ];
}

/** An operation without such responses gets a zero, because `increase` overlooks the first sample of a series. */
function responseFigure(name: string, help: string, matches: (status: number) => boolean): readonly Figure[] {
  return requestFigure([`requests_${name}`, name], help, ({ responses }, labelsOf) =>
    responses.map(({ route, status, count }) => [labelsOf(apiOf(route)), matches(status) ? count : 0]),
  );
}

function trafficFigure(direction: "received" | "sent"): readonly Figure[] {
  const [name, field] = [`traffic_${direction}_bytes`, `${direction}Bytes`] as const;
  return requestFigure(
    [name, name],
    `Bytes ${direction} for S3 requests`,
    ({ traffic, clientTraffic }, labelsOf, round) => [
      [labelsOf(), clientTraffic[field] + round(traffic[field] - clientTraffic[field])],
    ],
  );
}

function processFigure(field: ProcessFigure, name: string, help: string): Figure {
  return {
    help,
    isCounter: field !== "residentBytes" && field !== "openFiles",
    read: perNode(({ process: { [field]: value } }, round) =>
      value === undefined ? [] : [[{}, name.endsWith("_bytes") ? round(value) : value]],
    ),
    v2: [`minio_node_${name}`, "cluster"],
    v3: ["system/process", name.replace(/^process_/, "")],
  };
}

export const nodeFigures: readonly Figure[] = [
  ...responseFigure("total", "S3 requests", () => true),
  ...responseFigure("errors_total", "S3 requests with a 4xx or 5xx status", (status) => status >= 400),
  ...responseFigure("4xx_errors_total", "S3 requests with a 4xx status", (status) => status >= 400 && status < 500),
  ...responseFigure("5xx_errors_total", "S3 requests with a 5xx status", (status) => status >= 500),
  ...responseFigure("canceled_total", "S3 requests that ended without a response", (status) => status === 0),
  ...requestFigure(
    ["requests_ttfb_seconds_distribution", "ttfb_seconds_distribution"],
    "S3 requests by the time until the end of the response, which is an upper bound of the time to its first byte",
    ({ durations }, labelsOf) =>
      durations.map(({ route, maxSeconds, count }) => [{ ...labelsOf(apiOf(route)), le: boundOf(maxSeconds) }, count]),
  ),
  ...trafficFigure("received"),
  ...trafficFigure("sent"),
  processFigure("cpuSeconds", "process_cpu_total_seconds", "The processor time of the node's process"),
  processFigure("residentBytes", "process_resident_memory_bytes", "The resident memory of the node's process"),
  processFigure("openFiles", "file_descriptor_open_total", "The open file descriptors of the node's process"),
  processFigure("rchar", "io_rchar_bytes", "Bytes that the node's process has read with system calls"),
  processFigure("wchar", "io_wchar_bytes", "Bytes that the node's process has written with system calls"),
  processFigure("syscr", "syscall_read_total", "The read calls of the node's process"),
  processFigure("syscw", "syscall_write_total", "The write calls of the node's process"),
];
