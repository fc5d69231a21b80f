/** The texts of an unfinished upgrade. */

type Nodes = { readonly nodes: readonly string[] };

const en = {
  problems: {
    "upgrade-pending": ({ nodes }: Nodes) =>
      `Upgrade in progress: the new feature level is not yet supported by ${nodes.join(", ")}.`,
  },
  steps: {
    "finish-upgrade": () => "Upgrade these nodes one at a time. The level then rises, and no node can be downgraded.",
  },
};

const pt: typeof en = {
  problems: {
    "upgrade-pending": ({ nodes }) =>
      `Atualização em andamento: ainda não há suporte ao novo nível de recursos em ${nodes.join(", ")}.`,
  },
  steps: {
    "finish-upgrade": () =>
      "Atualize esses nós um de cada vez. Depois o nível sobe, e nenhum nó pode voltar à versão anterior.",
  },
};

export const upgradeTexts = { en, pt };
