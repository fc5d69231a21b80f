/** The texts of `deposito trace`, in both languages. */

export const englishTrace = {
  none: "No recent failure matches. To see requests as they end: deposito trace --follow",
  callerHint: "--caller takes a user's name or a key's id, not its label: deposito key ls shows the ids",
  following: "Showing requests as they end. Press Ctrl-C to stop.",
  origin: (caller: string | null, address: string, node: string, requestId: string) =>
    `${caller ?? "unknown caller"} from ${address}, node ${node}, request ${requestId}`,
  repeated: (count: number, since: string) => `the latest of ${count} similar failures since ${since}`,
  missed: (count: number) => `requests came faster than they were read; not shown: ${count}`,
  silent: (node: string) => `the requests of node ${node} are missing: it does not respond. See deposito status`,
  forbiddenHint: "log in with the root key or an administrator's key",
};

export const portugueseTrace: typeof englishTrace = {
  none: "Nenhuma falha recente corresponde. Para ver as requisições ao terminarem: deposito trace --follow",
  callerHint: "--caller recebe o nome de um usuário ou o id de uma chave, não o rótulo: deposito key ls mostra os ids",
  following: "Mostrando as requisições ao terminarem. Pressione Ctrl-C para parar.",
  origin: (caller, address, node, requestId) =>
    `${caller ?? "autor desconhecido"} de ${address}, nó ${node}, requisição ${requestId}`,
  repeated: (count, since) => `a última de ${count} falhas semelhantes desde ${since}`,
  missed: (count) => `as requisições chegaram mais rápido do que foram lidas; não mostradas: ${count}`,
  silent: (node) => `faltam as requisições do nó ${node}: ele não responde. Veja deposito status`,
  forbiddenHint: "faça login com a chave raiz ou com uma chave de administrador",
};
