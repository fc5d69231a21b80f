/**
 * English and Portuguese labels for the states of files, replicas and nodes, shared by the console and the command
 * line.
 */
export const stateLabels = {
  en: {
    fileStates: {
      safe: "safe",
      short: "short of replicas",
      "at-risk": "at risk with one replica",
      unreachable: "unreachable",
      lost: "lost",
    },
    replicaStates: {
      present: "present",
      missing: "being created",
      damaged: "damaged, being repaired",
      away: "unreachable",
    },
    /** Replica labels for when no new replica can be created. */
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
      unreachable: "inacessível",
      lost: "perdido",
    },
    replicaStates: {
      present: "presente",
      missing: "sendo criada",
      damaged: "danificada, sendo reparada",
      away: "inacessível",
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
