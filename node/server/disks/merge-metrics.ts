/**
 * Merges the Prometheus metrics of a machine's nodes into one page. The nodes share one address, so a scrape reaches any
 * of them, and must get the same series whichever it is.
 */

/** One node's metrics in the Prometheus text format. */
export interface NodeMetrics {
  readonly nodeId: string;
  readonly text: string;
}

/** Adds the label `disk`, the node's id, to every sample. The format requires each metric's lines to be adjacent. */
export function mergeMetrics(pages: readonly NodeMetrics[]): string {
  const metrics = new Map<string, { readonly comments: Set<string>; readonly samples: string[] }>();
  for (const { nodeId, text } of pages) {
    let name = "";
    for (const line of text.split("\n")) {
      if (line === "") continue;
      name = /^# (?:HELP|TYPE) (\S+)/.exec(line)?.[1] ?? name;
      const metric = metrics.get(name) ?? { comments: new Set(), samples: [] };
      metrics.set(name, metric);
      if (line.startsWith("#")) metric.comments.add(line);
      else metric.samples.push(withLabel(line, `disk="${nodeId}"`));
    }
  }
  return [...metrics.values()].map(({ comments, samples }) => `${[...comments, ...samples].join("\n")}\n`).join("\n");
}

function withLabel(sample: string, label: string): string {
  return sample.replace(/[{ ]/, (start) => (start === "{" ? `{${label},` : `{${label}} `));
}
