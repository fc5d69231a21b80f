/** The texts of the problems of single nodes. */

type Node = { readonly node: string };
type Nodes = { readonly nodes: readonly string[] };

const en = {
  problems: {
    "node-down": ({ node }: Node) => `Node ${node} is down.`,
  },
  steps: {
    "start-nodes": ({ nodes }: Nodes) => `Start ${nodes.join(", ")}.`,
  },
};

const pt: typeof en = {
  problems: {
    "node-down": ({ node }) => `O nó ${node} está fora do ar.`,
  },
  steps: {
    "start-nodes": ({ nodes }) => `Inicie ${nodes.join(", ")}.`,
  },
};

export const nodeTexts = { en, pt };
