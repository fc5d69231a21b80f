/** The texts with which the menu lends disk space, in both languages. */

export const englishLending = {
  choice: "Lend disk space",
  description: "store encrypted replicas for a cluster, without joining it",
  folder: "Directory to lend",
  quota: "How much space",
  ambiguousQuota: (one: string, other: string) => `That has two readings. Write ${one} or ${other}`,
  invalidQuota: "Write a size above 0, such as 100GiB",
  address: "Address at which to serve",
  invalidAddress: "Write :PORT or HOST:PORT, with a port below 65535",
  send: "Send this line to the cluster's operator. It contains the key, so send it like a password.",
  keepRunning: (command: string) => `The space is lent only while this menu runs. Without the menu: ${command}`,
  stop: "stop lending",
};

export const portugueseLending: typeof englishLending = {
  choice: "Emprestar espaço em disco",
  description: "guardar réplicas cifradas para um cluster, sem entrar nele",
  folder: "Diretório a emprestar",
  quota: "Quanto espaço",
  ambiguousQuota: (one, other) => `Isso tem duas leituras. Escreva ${one} ou ${other}`,
  invalidQuota: "Informe um tamanho maior que 0, como 100GiB",
  address: "Endereço em que atender",
  invalidAddress: "Informe :PORTA ou HOST:PORTA, com uma porta menor que 65535",
  send: "Envie esta linha ao operador do cluster. Ela contém a chave; envie-a como uma senha.",
  keepRunning: (command) => `O espaço só fica emprestado enquanto este menu estiver aberto. Sem o menu: ${command}`,
  stop: "parar de emprestar",
};
