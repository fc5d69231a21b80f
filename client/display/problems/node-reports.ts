/** The texts of the problems of a node's settings, clock, certificate, identity provider, audit log, jobs and repairs. */

type Node = { readonly node: string };
type Skew = Node & { readonly minutes: number; readonly isAhead: boolean };
type Expiry = Node & { readonly ends: string };
type Failure = Node & { readonly error: string };
type Jobs = Node & { readonly jobs: readonly string[] };
type Repairs = Node & { readonly paths: readonly string[]; readonly last: string };
type Settings = Node & { readonly settings: readonly string[] };

const en = {
  problems: {
    "clock-wrong": ({ node, minutes, isAhead }: Skew) =>
      `The clock of ${node} is ${minutes} min ${isAhead ? "ahead of" : "behind"} other nodes. A node whose clock is over 15 min off refuses signed S3 requests.`,
    "certificate-expired": ({ node, ends }: Expiry) =>
      `The certificate of ${node} expired on ${ends.slice(0, 10)}, so clients refuse this node.`,
    "certificate-expiring": ({ node, ends }: Expiry) => `The certificate of ${node} expires on ${ends.slice(0, 10)}.`,
    "certificate-unusable": ({ node, error }: Failure) =>
      `Node ${node} cannot use its certificate files, and would not start again. Cause: ${error}`,
    "sign-on-failing": ({ node, error }: Failure) => `Single sign-on has failed on ${node}. Cause: ${error}`,
    "proxy-untrusted": ({ node, address }: { readonly node: string; readonly address: string }) =>
      `Node ${node} gets forwarded requests from ${address}, which is no trusted proxy. So policies with aws:SourceIp refuse those requests.`,
    "node-overloaded": ({ node, count }: Node & { readonly count: number }) =>
      `Node ${node} has more requests than it has room for, and has turned away ${count} of them.`,
    "audit-log-failing": ({ node }: Node) => `Node ${node} has lost lines of its audit log.`,
    "setting-repeated": ({ node, settings }: Settings) =>
      `Node ${node} has settings that are written twice, and ignores the earlier of each: ${settings.join(", ")}.`,
    "metadata-repaired": ({ node, paths, last }: Repairs) =>
      `Node ${node} has repaired damaged metadata, most recently on ${last.slice(0, 10)}: ${paths.join(", ")}.`,
    "job-failing": ({ node, jobs }: Jobs) => `Background jobs keep failing on ${node}: ${jobs.join(", ")}.`,
  },
  steps: {
    "renew-certificate": () =>
      "Replace the files with a renewed certificate and its key. The node reloads them by itself.",
    "check-provider": () => "Check the provider and the node's OpenID settings, then sign in through this node again.",
    "trust-proxy": () =>
      "If that is your proxy, let it set X-Forwarded-For, add it to the setting trustedProxies, and restart the node.",
    "reduce-load": () =>
      "The node's log names the limit and the sender. Let that program send fewer requests at once, or give the node more memory.",
    "check-audit-log": () =>
      "Check the space and the permissions of the audit log's folder. The node's log gives the cause.",
    "set-clock": ({ node }: Node) => `Check the time on the machine of ${node}, and turn on NTP there.`,
    "set-once": () => "Merge the two or remove one, and restart the node.",
    "check-disk-health": () =>
      "Check the disk with smartctl and dmesg, and replace it if it has errors. This warning ends 7 days after the last repair.",
    "list-jobs": () => "Read their last errors.",
  },
};

const pt: typeof en = {
  problems: {
    "clock-wrong": ({ node, minutes, isAhead }) =>
      `O relógio de ${node} está ${minutes} min ${isAhead ? "adiantado" : "atrasado"} em relação a outros nós. Um nó com mais de 15 min de erro recusa requisições S3 assinadas.`,
    "certificate-expired": ({ node, ends }) =>
      `O certificado de ${node} expirou em ${ends.slice(0, 10)}, então os clientes recusam este nó.`,
    "certificate-expiring": ({ node, ends }) => `O certificado de ${node} expira em ${ends.slice(0, 10)}.`,
    "certificate-unusable": ({ node, error }) =>
      `O nó ${node} não consegue usar os arquivos do certificado, e não iniciaria de novo. Causa: ${error}`,
    "sign-on-failing": ({ node, error }) => `O login único falhou em ${node}. Causa: ${error}`,
    "proxy-untrusted": ({ node, address }) =>
      `O nó ${node} recebe requisições encaminhadas por ${address}, que não é um proxy confiável. Por isso as políticas com aws:SourceIp recusam essas requisições.`,
    "node-overloaded": ({ node, count }) =>
      `O nó ${node} recebe mais requisições do que comporta, e deixou de atender ${count} delas.`,
    "audit-log-failing": ({ node }) => `O nó ${node} perdeu linhas do log de auditoria.`,
    "setting-repeated": ({ node, settings }) =>
      `O nó ${node} tem configurações escritas duas vezes, e ignora a primeira de cada uma: ${settings.join(", ")}.`,
    "metadata-repaired": ({ node, paths, last }) =>
      `O nó ${node} reparou metadados danificados, pela última vez em ${last.slice(0, 10)}: ${paths.join(", ")}.`,
    "job-failing": ({ node, jobs }) =>
      `Há tarefas em segundo plano falhando repetidamente em ${node}: ${jobs.join(", ")}.`,
  },
  steps: {
    "renew-certificate": () =>
      "Substitua os arquivos por um certificado renovado e sua chave. O nó os recarrega sozinho.",
    "check-provider": () => "Verifique o provedor e as configurações OpenID do nó, e entre de novo por este nó.",
    "trust-proxy": () =>
      "Se esse proxy é seu, faça-o definir X-Forwarded-For, inclua-o na configuração trustedProxies e reinicie o nó.",
    "reduce-load": () =>
      "O log do nó indica o limite e o remetente. Faça esse programa enviar menos requisições de uma vez, ou dê mais memória ao nó.",
    "check-audit-log": () =>
      "Verifique o espaço e as permissões da pasta do log de auditoria. O log do nó indica a causa.",
    "set-clock": ({ node }) => `Confira a hora na máquina de ${node}, e ative o NTP nela.`,
    "set-once": () => "Junte as duas ou remova uma, e reinicie o nó.",
    "check-disk-health": () =>
      "Verifique o disco com smartctl e dmesg, e troque-o se tiver erros. Este aviso termina 7 dias após o último reparo.",
    "list-jobs": () => "Leia os últimos erros delas.",
  },
};

export const reportedTexts = { en, pt };
