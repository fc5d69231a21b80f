/** The words for states of files, replicas and nodes, shared by the console and the command line. */
export const stateLabels = {
  en: {
    fileStates: {
      safe: "safe",
      short: "short of replicas",
      "at-risk": "at risk with one replica",
      unreachable: "out of reach",
      lost: "lost",
    },
    replicaStates: {
      present: "present",
      missing: "being made",
      damaged: "damaged, being made anew",
      away: "out of reach",
    },
    /** The same while no replica can be made. */
    unrepairableStates: { missing: "missing", damaged: "damaged" },
    conditions: {
      up: "up",
      down: "down",
      unknown: "unknown",
      away: "away",
      draining: "draining",
      leaving: "leaving",
      lost: "lost",
    },
  },
  pt: {
    fileStates: {
      safe: "seguro",
      short: "com réplicas a menos",
      "at-risk": "em risco, com uma só réplica",
      unreachable: "fora de alcance",
      lost: "perdido",
    },
    replicaStates: {
      present: "presente",
      missing: "sendo feita",
      damaged: "danificada, sendo refeita",
      away: "fora de alcance",
    },
    unrepairableStates: { missing: "ausente", damaged: "danificada" },
    conditions: {
      up: "ativo",
      down: "parado",
      unknown: "desconhecido",
      away: "ausente",
      draining: "esvaziando",
      leaving: "saindo",
      lost: "perdido",
    },
  },
};
