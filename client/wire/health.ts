/** JSON schemas of the cluster's health: its problems, whether writes succeed, and what a failure would cost. */

import { z } from "zod";

const values = z
  .record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.array(z.string()).readonly()]))
  .meta({ description: "The names and figures in `message`. The code decides which there are" });
const message = z.string().meta({ description: "In English. The wording may change" });

const healthStep = z.object({
  code: z.string().meta({ description: "Stable. A newer node may send new codes", example: "start-nodes" }),
  values,
  message,
  command: z.string().optional().meta({ description: "A shell command that takes the step" }),
  reversible: z.boolean().meta({ description: "False if the step cannot be undone" }),
});
export type HealthStepJson = z.infer<typeof healthStep>;

export const healthProblem = z
  .object({
    code: z.string().meta({ description: "Stable. A newer node may send new codes", example: "node-down" }),
    severity: z.enum(["critical", "warning", "info"]).meta({
      description:
        "`critical`: reads or writes fail, data is lost, or there are two stores. `warning`: needs an operator, or is not known to be safe. `info`: chosen by the owner, or under way",
    }),
    subject: z.string().meta({
      description: "`cluster`, or the name of the node, remote or other thing that has the problem",
      example: "n3",
    }),
    since: z.iso.datetime().meta({ description: "When the problem began, or else when this node first saw it" }),
    values,
    message,
    steps: z.array(healthStep).meta({ description: "What an operator can do. Reversible steps come first" }),
  })
  .meta({ id: "HealthProblem" });
export type HealthProblemJson = z.infer<typeof healthProblem>;

const count = z.int().nonnegative();

export const writes = z
  .object({
    blockedBy: z.enum(["majority", "nodes"]).nullable().meta({
      description: "Null if they succeed. `majority`: too few voters are up. `nodes`: too few nodes are usable",
    }),
    neededNodes: count.meta({ description: "How many nodes must store a copy before a deposit is acknowledged" }),
    usableNodes: count.meta({
      description:
        "The nodes that are up, have free space, and are not draining or leaving. 0 if no running node has the encryption key",
    }),
  })
  .meta({ description: "Whether deposits with the default replica count succeed now" });

const domainCost = z.object({
  name: z.string().meta({ description: "The machine, the remote, or the id of the node that uses the disk" }),
  files: count.meta({ description: "Files and earlier versions that have no readable replica elsewhere" }),
  bytes: count.meta({ description: "The size of those files. For a client, it is rounded down" }),
  stopsCluster: z
    .boolean()
    .meta({ description: "Whether the remaining nodes would lack a majority of the voters, or the encryption key" }),
  losesKey: z.boolean().optional().meta({ description: "Set if no other running node has the encryption key" }),
  losesVoterWithKey: z.boolean().optional().meta({
    description:
      "Set if writes would go on, but no voter with the encryption key would remain. Events and remotes need one",
  }),
  stopsWrites: z.boolean().meta({
    description: "Whether deposits with the default replica count would fail",
  }),
});
export type DomainCostJson = z.infer<typeof domainCost>;

export const failureCost = z
  .object({
    costsNothing: z.boolean().meta({
      description:
        "Whether the cluster is known to survive the loss of any one disk, machine or remote with all its files, and to go on accepting writes",
    }),
    isExact: z.boolean().meta({
      description:
        "False until this node has counted the files after its start. The lists then cover only the majority and writes",
    }),
    spareMachines: count.meta({
      description: "How many more machines may fail, whichever they are, before the voters lack a majority",
    }),
    machines: z.array(domainCost).meta({ description: "The machines whose loss would cost something, worst first" }),
    disks: z.array(domainCost).meta({ description: "The disks whose loss would cost something, worst first" }),
    remotes: z.array(domainCost).optional().meta({
      description: "The remotes whose loss would cost something, worst first. Omitted if there is no such remote",
    }),
  })
  .meta({ description: "What the loss of one disk or one machine would cost" });
export type FailureCostJson = z.infer<typeof failureCost>;

export const notifyDefinition = z
  .strictObject({
    url: z.string().max(2048).meta({ description: "No response shows it", example: "https://ntfy.sh/TOPIC" }),
  })
  .meta({ id: "NotifyDefinition" });

const notifyError = z.string().nullable().meta({ description: "Why the last attempt failed, or null" });

export const notifyTarget = z
  .object({
    name: z.string().meta({ example: "ntfy-3fa29c" }),
    kind: z.string().meta({ description: "`mail`, `ntfy`, `slack`, `discord`, `json` or `heartbeat`" }),
    host: z.string(),
    isByConfig: z.boolean().meta({ description: "Whether this node's `DEPOSITO_NOTIFY` names it" }),
    isPaused: z.boolean().meta({ description: "True for the heartbeat of a restored or copied store" }),
    error: notifyError,
  })
  .meta({ id: "NotifyTarget" });
export type NotifyTargetJson = z.infer<typeof notifyTarget>;

export const notifyList = z.object({ targets: z.array(notifyTarget) }).meta({ id: "NotifyList" });

export const notifyTest = z.object({ name: z.string(), error: notifyError }).meta({ id: "NotifyTest" });
export type NotifyTest = z.infer<typeof notifyTest>;
