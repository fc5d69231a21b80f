/** Brazilian Portuguese UI strings for errors. Translates `problems-en.ts`. */

import type { ProblemsText } from "./problems-en.ts";

const corrupted = "Os dados foram corrompidos na transferência. Tente novamente.";
const proxyInterferes = "Um proxy na frente do servidor recusou ou alterou o pedido. Avise o operador do servidor.";

export const problemsPt: ProblemsText = {
  unreachable: "Este nó não está respondendo.",
  digest: corrupted,
  overQuota:
    "Isto excederia sua cota. Exclua arquivos ou versões anteriores, ou peça ao administrador do cluster que a aumente.",
  proxySize:
    "Um proxy na frente do servidor recusou um envio deste tamanho. Peça ao administrador dele para aumentar o limite (no nginx, client_max_body_size).",
  uploadCutOff:
    "O envio foi interrompido, embora o servidor responda. Um proxy pode estar limitando o tamanho dos envios (no nginx, client_max_body_size).",
  unexpected: "Algo deu errado. Confira sua conexão e tente novamente.",
  browserFull: "Este navegador não tem espaço para o arquivo. Libere espaço neste aparelho e tente novamente.",
  notYet: "o servidor ainda não pode recebê-lo",
  technical: "Detalhes técnicos (em inglês)",
  downloadFailed: (name) => `O download de ${name} falhou`,
  guest: {
    refused: "Este link não permite isso, ou foi encerrado. Fale com quem lhe enviou o link.",
    missing: "Este arquivo não está mais disponível. Fale com quem lhe enviou o link.",
    noRoom: "Não há espaço para este arquivo. Avise quem lhe enviou o link.",
    unavailable: "O servidor não pode fazer isto agora. Tente mais tarde.",
  },
  causes: {
    locked: "Esta versão está bloqueada. Os detalhes dela mostram quando o bloqueio termina.",
    held: "Esta versão está sob retenção legal. Peça antes a um administrador que a encerre.",
    needsToken: "O backup está protegido, por isso é preciso o token de administrador. Saia, e entre com o token.",
    secretRule: "Esta senha ou segredo é curto ou longo demais, ou tem um espaço em uma das pontas. Escolha outro.",
    nameRule: "Um nome precisa de 3 a 128 caracteres, sem espaços, acentos nem : / , =",
    bucketName: "O nome de um bucket precisa de 3 a 63 letras minúsculas, dígitos, pontos ou hifens.",
    publicBlock: "Este bucket bloqueia o acesso público. Peça antes a um administrador que remova o bloqueio.",
    needsUpgrade:
      "Isto exige uma versão mais nova em todos os nós. Peça ao operador do servidor que conclua a atualização.",
    needsBackup: "Um espelho copia o backup, e não há nenhum. Configure o backup primeiro.",
    hasBackup: "O servidor já tem um backup. Para um segundo armazenamento, adicione um espelho na página Cluster.",
    hasMirrors: "Este backup tem espelhos. Remova-os primeiro, na página Cluster.",
    storeInUse: "Outro servidor ou remoto usa este lugar do armazenamento. Escolha outro bucket ou outra pasta.",
    nestedMove: "Uma subpasta impede esta mudança. Renomeie essa subpasta primeiro.",
    policyStays:
      "A política do bucket nega o acesso a estes arquivos, e ficaria para trás. Dê antes a mesma negação ao destino.",
    busyMoving: "Esta pasta está sendo movida. Tente novamente quando isso terminar.",
    bucketQuota:
      "Isto excederia a cota do bucket. Exclua alguns arquivos dele, ou peça que aumentem a cota nas configurações dele, na página Buckets.",
    noPolicy: "Sua conta não tem direitos neste servidor. Peça a um administrador que lhe dê uma política.",
    personDisabled: "Sua conta está desativada neste servidor. Fale com um administrador.",
  },
  codes: {
    "invalid-name": "Este nome não é permitido. Escolha um mais curto ou mais simples.",
    "invalid-header":
      "O servidor não pode usar um valor que esta página enviou. Recarregue a página e tente novamente.",
    "invalid-query": "O servidor não pode usar esta busca ou seleção. Altere-a e tente novamente.",
    "invalid-body": "O servidor não aceita um destes valores. Confira o que você informou e tente novamente.",
    unauthenticated: "O servidor não aceita suas credenciais. Entre novamente.",
    forbidden: "Seus direitos não permitem isto. Fale com um administrador.",
    "file-not-found": "Este arquivo não está mais aqui. Se ele foi excluído, procure na Lixeira.",
    "upload-not-found": "O servidor não tem mais este envio incompleto. Envie o arquivo de novo.",
    "node-not-found": "Este nó não está no cluster. A página Cluster lista os nós.",
    "key-not-found": "Este usuário, chave, grupo, política ou link não existe. A página Acesso lista os que existem.",
    "bucket-not-found": "Este bucket não existe. A página Buckets lista os que existem.",
    "bucket-not-empty": "Este bucket ainda tem arquivos, versões do S3 ou envios incompletos. Exclua-os primeiro.",
    "folder-not-found": "Esta pasta não existe. Crie-a primeiro.",
    locked: "Outro programa bloqueou este arquivo. Feche-o nesse programa e tente novamente.",
    "lock-not-found": "Este bloqueio já terminou.",
    "client-not-found": "Este cliente não existe. A página Acesso lista os que existem.",
    "remote-unknown": "Este backup ou remoto não existe. A página Cluster lista os que existem.",
    "remote-unusable":
      "Não é possível usar o armazenamento. Confira o endereço, a região, o bucket e a chave, e se o servidor o alcança.",
    "webhook-unknown": "Este webhook não existe. A página Cluster lista os que existem.",
    "webhook-unusable": "Não é possível usar o webhook. Confira o endereço, e se o servidor o alcança.",
    "provider-unusable":
      "Não é possível usar o provedor de identidade agora. Entre com uma senha, ou tente mais tarde.",
    "encryption-not-set-up": "O servidor não tem chave de criptografia. Peça ao operador dele que configure uma.",
    "encryption-key-missing":
      "Este nó não tem a chave de criptografia. Abra o console em outro nó, ou avise o operador do servidor.",
    "customer-key-needed":
      "O programa que enviou este arquivo o criptografou com uma chave própria. Abra o arquivo com esse programa.",
    "consent-required": "Nada foi alterado, porque isto precisa da sua confirmação. Tente novamente.",
    "name-taken": "Este nome já está em uso. Escolha outro.",
    "limit-reached": "Um limite foi atingido. Remova itens de que você não precisa mais e tente novamente.",
    "no-such-route": "O servidor não oferece isto. Ele pode estar em outra versão, por isso recarregue a página.",
    "upload-timeout": "O envio ficou parado por tempo demais. Confira sua conexão e tente novamente.",
    "node-busy":
      "O cluster não pode fazer isto agora. Veja na página Cluster o que está em andamento, e tente novamente quando terminar.",
    "upload-conflict": "Este arquivo também está sendo enviado em outro lugar. Feche a outra aba e tente novamente.",
    "already-a-member": "Este nó já está no cluster. A página Cluster o mostra.",
    "last-voter": "O cluster precisa deste nó, que é seu último votante. Convide outra máquina primeiro.",
    "file-lost":
      "O conteúdo deste arquivo se perdeu. Envie-o de novo, ou peça a um administrador que procure no backup.",
    "precondition-failed":
      "Isto não condiz com o estado atual, que alguém pode ter alterado. Recarregue a página e confira antes de tentar novamente.",
    "file-too-large":
      "Este arquivo é maior do que o permitido aqui. Escolha um menor, ou peça a um administrador que aumente o limite.",
    "unsupported-media-type": "O servidor não aceita este tipo de conteúdo aqui. Escolha outro arquivo.",
    "range-not-satisfiable": "O arquivo mudou enquanto era lido. Abra-o de novo.",
    "node-mismatch": "O nó não é o esperado. Confira o nome e o endereço dele.",
    "replicas-out-of-range": "Este número de réplicas não é possível aqui. Escolha outro.",
    "upload-unreachable": "O nó que guarda este envio não está respondendo. Tente novamente quando ele voltar.",
    "too-many-requests": "Houve pedidos ou tentativas demais. Aguarde um momento e tente novamente.",
    "headers-too-large": "O pedido é longo demais. Encurte o nome ou a busca, ou apague os cookies deste site.",
    "internal-error": "O servidor falhou. Informe ao operador dele o ID abaixo.",
    "no-quorum": "O cluster não pode atender ao pedido agora. Tente novamente em instantes.",
    "not-enough-nodes":
      "Poucos nós estão respondendo. Tente mais tarde. A página Cluster mostra quais nós estão fora do ar.",
    "node-unreachable": "Um nó não respondeu a tempo. Confira-o na página Cluster e tente novamente.",
    "not-enough-space":
      "Não há espaço suficiente. Exclua arquivos, esvazie a lixeira, ou peça mais espaço a um administrador.",
    "unexpected-answer":
      "Um proxy ou outro servidor respondeu no lugar do deposito. Tente mais tarde, ou avise o operador do servidor.",
    "invalid-request": corrupted,
    "digest-mismatch": corrupted,
    "size-mismatch": corrupted,
    "checksum-mismatch": corrupted,
    "method-not-allowed": proxyInterferes,
    "expectation-failed": proxyInterferes,
  },
};
