/** The texts of the consequences of removing nodes. */

import { counted } from "../counted.ts";

type Short = { readonly subject: string; readonly files: number; readonly remaining: number };
type Needed = { readonly subject: string; readonly machines: readonly string[] };

const en = {
  "files-stay-short": ({ subject, files, remaining }: Short) =>
    `Without ${subject}, ${counted(files, "file")} will stay short of replicas, with only ${counted(remaining, "node")} left to store them. ` +
    "To avoid that, first add a node with deposito invite, or lower their count with deposito replicas.",
  "machines-needed": ({ subject, machines }: Needed) =>
    `Without ${subject}, writes will stop whenever the machine ${machines.join(" or ")} is down. ` +
    "To avoid that, first add a machine with deposito invite.",
};

const pt: typeof en = {
  "files-stay-short": ({ subject, files, remaining }) =>
    `Sem ${subject}, faltarão réplicas a ${counted(files, "arquivo")}, com apenas ${counted(remaining, "nó")} para guardá-las. ` +
    "Para evitar isso, primeiro adicione um nó com deposito invite, ou reduza o número de réplicas com deposito replicas.",
  "machines-needed": ({ subject, machines }) =>
    `Sem ${subject}, as gravações pararão sempre que a máquina ${machines.join(" ou ")} estiver fora do ar. ` +
    "Para evitar isso, primeiro adicione uma máquina com deposito invite.",
};

export const nodeConsequences = { en, pt };
