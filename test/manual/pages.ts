/**
 * What the manual's shell examples need around them. A block is named by the text with which it starts.
 * This file imports nothing, because test/released/ loads each release's copy of it.
 */

/** A page that is not listed runs all its blocks against one fresh server. */
export interface Page {
  /** The page starts its server itself. */
  readonly startsServer?: true;
  /** The page's `nginx` block is saved as `deposito.conf` before the first example. */
  readonly runsNginx?: true;
  /** Names that the reader has to replace. */
  readonly placeholders?: Readonly<Record<string, string>>;
  /** What the text around a block assumes, or asks the reader to do first. */
  readonly before?: Readonly<Record<string, string>>;
  /** Checks that a block did what the page says. */
  readonly after?: Readonly<Record<string, string>>;
  /** The test that reads a block from the page and runs it. */
  readonly runBy?: Readonly<Record<string, string>>;
  /** Why a block cannot run in a test. */
  readonly cannotRun?: Readonly<Record<string, string>>;
}

const cat = "mkdir -p photos && echo miaow > photos/cat.jpg";
const storedCat = `${cat}; deposito put photos/`;
const alias = (name: string) =>
  `mc alias set ${name} http://127.0.0.1:9000 "$DEPOSITO_ROOT_USER" "$DEPOSITO_ROOT_PASSWORD"`;
const remote = "DEPOSITO_BUCKETS=bucket start 1 server /mnt/remote";
const rclone = "test/cluster/rclone-backup.test.ts";
const rcloneFolders = "test/cluster/rclone-folders.test.ts";
const kubernetes = "it needs Kubernetes; test/helm/ installs and changes the chart";
const rcloneSection = (name: string, server: number) =>
  `export RCLONE_CONFIG_${name}_{TYPE=s3,PROVIDER=Other,ENV_AUTH=true,ENDPOINT=http://127.0.0.1:$(port ${server} 0)}`;
const peers = [0, 1, 2].map((each) => `"http://127.0.0.1:$(port ${each} 0)$HOME/mnt/${each}"`).join(" ");
/** `s3` and `api` send a request as Ana. They take the expected status first, and keep the body in the file `answer`. */
const asAna = `exits() { local code=0; "\${@:2}" || code=$?; [ $code = $1 ]; }
  ask() { [ "$(curl -q -so answer -w '%{http_code}' -u 'ana:her password' "\${@:2}")" = $1 ]; }
  signed=(--aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD)
  s3() { ask $1 "http://127.0.0.1:9000/$2" "\${signed[@]}" "\${@:3}"; [ $1 != 403 ] || shows AccessDenied; }
  api() { ask $1 "http://127.0.0.1:9001/v1/$2" "\${@:3}"; }
  shows() { [[ $(<answer) == *$1* ]]; }`;
const tour = "test/support/tour.ts";
const threeVoters = `eventually status_is '[.nodes[] | select(.membership == "voter")] | length == 3'`;
const threeDisks = `export DEPOSITO_SERVER_DIR=/mnt/a; deposito server /mnt/a /mnt/b /mnt/c; ${threeVoters}`;
const adminToken = 'export "$(grep ^DEPOSITO_ADMIN_TOKEN= /data/.deposito/secrets.env)"';
/** nginx takes the machines in turn, so three requests on each name meet all of them. */
const throughProxy = `for each in 1 2 3; do
    curl -s "https://localhost:$(port 0 7)/photos/new" -T photos/cat.jpg -u "admin:$DEPOSITO_ROOT_PASSWORD" \\
      --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD
  done
  for each in 1 2 3; do
    [ "$(curl -s "https://127.0.0.1:$(port 0 7)/v1/files/photos/new" -u "admin:$DEPOSITO_ROOT_PASSWORD")" = miaow ]
  done`;

export const pages: Readonly<Record<string, Page>> = {
  "docs/guide/01-install.md": {
    startsServer: true,
    before: {
      export: "export DEPOSITO_SERVER_DIR=",
      "deposito login": `export DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD"
        unset DEPOSITO_ROOT_USER DEPOSITO_ROOT_PASSWORD`,
    },
    after: {
      "deposito login": `unset DEPOSITO_CLIENT_SECRET; deposito invite; ${storedCat}; holds photos/cat.jpg miaow`,
    },
    cannotRun: {
      "npm pack": "it needs a registry; `npm run packed` packs and installs the same file",
      "npm run release": "it needs a registry; `npm run packed` builds and runs the same archive",
      mkdir: "it needs root and systemd",
      cp: "it needs root and systemd",
      "docker build": "it needs Docker; test/image/ runs the same compose file",
      "docker compose": "it needs Docker; test/image/ runs the same compose file",
    },
  },
  "docs/guide/05-https.md": {
    startsServer: true,
    placeholders: {
      // The subject would be taken for a path.
      "-subj /CN": "-subj \\/CN",
      "https://s3.example.org": "https://127.0.0.1:9000",
    },
    before: {
      "deposito server": "scheme=https; export CURL_CA_BUNDLE=certs/public.crt DEPOSITO_SERVER_DIR=",
      "deposito login": 'export DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD"',
      echo: "stop 0; scheme=http; DEPOSITO_SERVER_DIR=/data",
    },
    after: {
      "deposito login": `unset DEPOSITO_CLIENT_SECRET; ${storedCat}; holds photos/cat.jpg miaow`,
      echo: "[[ $(deposito share photos/cat.jpg) == *https://127.0.0.1:9000/* ]]",
    },
    cannotRun: { "#!/bin/sh": "certbot runs it, as root" },
  },
  "README.md": {
    runBy: { "npm start": tour, "C=$(node": tour, date: tour, "curl -fsSu": tour, kill: tour, "curl --aws": tour },
  },
  "docs/reference/access.md": {
    placeholders: {
      "deposito user can ana get docs/taxes/": "exits 5 deposito user can ana get docs/taxes/",
    },
    before: {
      // With `readwrite`, only the page's Deny can be the cause of a refusal.
      "deposito policy set no-taxes --deny docs/taxes\n": `${asAna}
        mkdir -p docs/taxes; echo plan > docs/plan.txt; echo private > docs/taxes/2025.pdf; deposito put docs/
        echo her password | deposito user add ana --write docs --password-file -
        deposito policy attach readwrite --user ana
        versioning=(bucket-versioning/docs -X PUT -H content-type:application/json -d '{"status":"enabled"}')
        api 200 "\${versioning[@]}"
        s3 200 docs/taxes/2025.pdf; api 200 files/docs/taxes/2025.pdf
        link=$(DEPOSITO_CLIENT_ID=ana DEPOSITO_CLIENT_SECRET='her password' json= deposito share docs/taxes/2025.pdf)
        curl -s "$link"`,
      "deposito policy set home": "deposito policy detach readwrite --user ana",
    },
    after: {
      "deposito policy set no-taxes --deny docs/taxes\n": `
        for method in GET PUT DELETE; do
          s3 403 docs/taxes/2025.pdf -X $method -d ''; api 403 files/docs/taxes/2025.pdf -X $method -d ''
        done
        s3 403 docs/taxes/new -T docs/plan.txt; api 403 files/docs/taxes/new -T docs/plan.txt
        s3 403 'docs/taxes/new?uploads=' -X POST; s3 403 'docs/taxes/2025.pdf?versionId=null'
        s3 403 docs/copy -X PUT -H x-amz-copy-source:docs/taxes/2025.pdf
        api 403 "\${versioning[@]}"; exits 22 curl -s "$link"
        for command in 'cat docs/taxes/2025.pdf' 'mv docs/taxes/2025.pdf docs/moved' 'publish docs/'; do
          DEPOSITO_CLIENT_ID=ana DEPOSITO_CLIENT_SECRET='her password' exits 4 deposito $command
        done
        s3 200 docs/plan.txt; s3 200 docs/new -T docs/plan.txt; holds docs/taxes/2025.pdf private
        s3 403 'docs?prefix=taxes%2F'; api 403 'records?prefix=docs/taxes/'
        api 200 'records?prefix=docs/'; shows plan.txt; shows '"isPartial":true'; exits 1 shows taxes
        s3 200 'docs?delimiter=%2F'; shows taxes/; exits 1 shows 2025.pdf
        s3 403 docs; s3 403 'docs?versions='`,
      "deposito policy set home": `api 201 files/home/ana/notes.txt -T docs/plan.txt
        s3 200 'home?prefix=ana%2F'; shows notes.txt; s3 403 home; s3 403 home/ben/notes.txt -T docs/plan.txt`,
    },
  },
  "docs/guide/06-backup.md": {
    // The reader's /mnt/usb is a second disk.
    placeholders: { "backup --backup": "backup --backup --force > added.txt" },
    before: {
      // The reader has logged in on page 1, and has no admin token.
      "deposito remote add": `mkdir -p /mnt/usb/backup; ${storedCat}
        export DEPOSITO_SERVER_DIR= DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD"
        deposito login http://127.0.0.1:9001 --user admin; unset DEPOSITO_CLIENT_SECRET`,
      "export AWS": remote,
      "deposito restore": "sed -n 's|^recovery key: ||p' added.txt > key.txt; stop 0; rm -r /data",
      "deposito login": 'export DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD"',
    },
    after: {
      "export AWS": `status_is '.backup.state == "complete"'`,
      "deposito revert": "deposito cat restored/cat.jpg | cmp - photos/cat.jpg",
      "deposito login": "unset DEPOSITO_CLIENT_SECRET; cmp photos/cat.jpg copy/photos/cat.jpg",
      // The rehearsal: the first recovery key must open what the restored server has sent to the mirror.
      "deposito node prune": `is_resumed() { [[ $(deposito status) != *rules-paused* ]]; }; eventually is_resumed
        echo woof | deposito put - --name photos/dog.jpg
        deposito remote backup offsite --wait; stop 0; rm -r /data /mnt/usb
        deposito restore /data --from-remote https://s3.example.com/bucket --recovery-key-file key.txt --read-only
        deposito server /data; DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD" deposito login http://127.0.0.1:9001 --user admin
        holds photos/dog.jpg woof; deposito remote verify offsite`,
    },
  },
  "docs/guide/07-grow.md": {
    placeholders: {
      "deposito invite": "deposito invite > invitation.txt",
      "deposito server /data --join dep1cCF9…": "join 1",
    },
    before: {
      "deposito server /data /mnt": `${storedCat}
        DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD" deposito login http://127.0.0.1:9001 --user admin
        stop 0; unset DEPOSITO_ROOT_USER DEPOSITO_ROOT_PASSWORD; DEPOSITO_SERVER_DIR=`,
      "deposito invite": `join() { start $1 server /mnt/$1 --machine m$1 --join "$(sed -n 's|.*--join ||p' invitation.txt)"; }`,
      "deposito status --check": `deposito invite > invitation.txt; join 2
        eventually status_is .failureCost.costsNothing; eventually deposito status --check`,
      "deposito get": "stop 0",
    },
    after: {
      "deposito status\n": `is_safe() { [[ $(deposito status) == *"2 of 2 replicas"*"any one disk costs nothing"* ]]; }
        eventually is_safe`,
      "deposito get": "cmp photos/cat.jpg check/photos/cat.jpg; echo woof | deposito put - --name photos/dog.jpg",
    },
  },
  "docs/how-to/backup-to-a-folder.md": {
    placeholders: { "backup --backup": "backup --backup --force" },
    before: { "deposito remote add": `mkdir -p /mnt/usb; ${storedCat}` },
    after: {
      "deposito remote add": `[ -s /mnt/usb/backup/owner ]; ${remote}; export AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=…
        deposito remote add offsite https://s3.example.com/bucket --mirror`,
      "deposito remote promote": "deposito invite",
    },
  },
  "docs/how-to/backup.md": {
    placeholders: { "bucket --backup": "bucket --backup | sed -n 's|^recovery key: ||p' > key.txt" },
    before: { "export AWS": `${remote}; ${storedCat}` },
    after: { "deposito backup": "[ -s metadata.backup ]" },
  },
  "docs/how-to/cold-storage.md": {
    before: { "export AWS": `${remote}; ${storedCat}` },
    after: { "deposito remote remove": "holds photos/cat.jpg miaow" },
  },
  "docs/how-to/mirrors.md": {
    placeholders: { "backup --mirror": "backup --mirror --force" },
    before: {
      "deposito remote add": `DEPOSITO_BUCKETS=bucket,another-bucket start 1 server /mnt/remote; ${storedCat}; mkdir -p /mnt/usb
        export AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=…
        deposito remote add offsite https://s3.example.com/bucket --backup
        deposito remote add cloud https://s3.example.com/another-bucket --mirror
        deposito remote backup cloud --wait`,
    },
    after: {
      "deposito remote promote": `status_is '[.remotes[].name, .mirrors[].name] == ["cloud", "odd", "offsite"]'`,
    },
  },
  "docs/how-to/rclone.md": {
    runBy: {
      "#!/bin/sh": rclone,
      "rclone copy": rclone,
      "deposito ls": rclone,
      "mkdir -p notes": rcloneFolders,
      "rclone bisync": rcloneFolders,
      "mkdir -p mounted": rcloneFolders,
      "rclone check": rcloneFolders,
    },
  },
  "docs/how-to/standby.md": {
    placeholders: {
      "deposito take-over /mnt/spare /data": "start 3 take-over /mnt/spare /mnt/new",
      "deposito take-over /mnt/spare /mnt/rehearsal": "start 1 take-over /mnt/spare /mnt/rehearsal",
      "key.txt": "key.txt --force --",
      "hand-over NAME": "hand-over next",
    },
    before: {
      "deposito lend": `${storedCat}
        stand_by() { eval "$("$NODE" "$MAIN" lend $1 --show --json | jq -r .command | sed "s|add [^ ]*|add $2|") \${3:---standby}"; }`,
      "deposito take-over /mnt/spare /mnt/rehearsal":
        "stand_by /mnt/spare spare | sed -n 's|^recovery key: ||p' > key.txt",
      "deposito take-over /mnt/spare /data": "stop 1; holds photos/cat.jpg miaow; stop 0",
      "deposito remote hand-over": `export DEPOSITO_SERVER_DIR=/mnt/new; holds photos/cat.jpg miaow
        start 1 lend /mnt/back --quota 1GiB; stand_by /mnt/back next --mirror
        deposito remote set spare --take-over; deposito remote promote next --standby`,
    },
    after: { "deposito export": "cmp photos/cat.jpg rescued/photos/cat.jpg" },
    cannotRun: { chown: "it needs root and systemd" },
  },
  "docs/reference/command-line.md": {
    startsServer: true,
    before: {
      mkdir: `export DEPOSITO_SERVER_DIR=/mnt/a; deposito server /mnt/a /mnt/b /mnt/c
        ${threeVoters}
        export DEPOSITO_CLIENT_ID=admin DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD"
        deposito login http://127.0.0.1:9001`,
    },
    after: {
      mkdir: "cmp photos/cat.jpg copy/photos/cat.jpg",
      "deposito replicas": `deposito stat photos/cat.jpg --json | jq -e '.state == "safe" and .replicas == 3'`,
    },
  },
  "docs/reference/comparison.md": {
    cannotRun: { "node test/": "it needs a checkout of ceph/s3-tests" },
  },
  "docs/reference/configuration.md": {
    startsServer: true,
    after: { echo: `${storedCat}; eventually jq -es 'any(.name == "photos/cat.jpg")' audit.log` },
  },
  "docs/how-to/cluster-file.md": {
    startsServer: true,
    placeholders: { "10.0.0.": "127.0.0." },
    after: { "deposito init": "[ -s deposito-cluster/deposito@.service ]" },
  },
  "docs/how-to/encryption.md": {
    startsServer: true,
    before: {
      "deposito encryption status": `export "$(deposito encryption generate)"; deposito server /data; ${storedCat}`,
      "export AWS": `DEPOSITO_BUCKETS=bucket,another-bucket start 1 server /mnt/remote
        export AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=…; deposito remote add cold https://s3.example.com/bucket`,
    },
    after: {
      "deposito rule": "[[ $(deposito stat vault/note.txt) == *sse-s3* ]]",
      "deposito encryption existing":
        "is_encrypted() { [[ $(deposito stat photos/cat.jpg) == *sse-s3* ]]; }; eventually is_encrypted",
    },
  },
  "docs/how-to/events.md": {
    before: { "deposito webhook add": `${cat}; echo a-token > token.txt; ${alias("store")}; mc mb store/photos` },
    after: {
      "mc event add": "[[ $(mc event ls store/photos) == *thumbs* ]]",
      "mc event rm": "[[ $(mc event ls store/photos) != *thumbs* ]]",
    },
  },
  "docs/guide/08-from-minio.md": {
    startsServer: true,
    placeholders: { " --console-address :9001": "" },
    before: {
      "export MINIO": [
        "unset DEPOSITO_ROOT_USER DEPOSITO_ROOT_PASSWORD",
        "(export MINIO_ROOT_USER=admin MINIO_ROOT_PASSWORD='a long password' MINIO_UPDATE=off",
        "minio server /data --address 127.0.0.1:9000 --console-address 127.0.0.1:9001) & real=$!",
        "eventually mc alias set real http://127.0.0.1:9000 admin 'a long password'",
        `${cat}; eventually mc mb real/photos; mc cp photos/cat.jpg real/photos`,
        "eventually mc admin user add real ana her-password; mc admin service stop real; wait $real",
      ].join("\n"),
      "deposito login": 'export DEPOSITO_CLIENT_SECRET="$MINIO_ROOT_PASSWORD"',
    },
    after: {
      "deposito login": "unset DEPOSITO_CLIENT_SECRET; mc admin user info real ana",
      "deposito import /data --remove-minio --force": "[ ! -e /data/.minio.sys ]; holds photos/cat.jpg miaow",
    },
  },
  "docs/guide/09-monitor.md": {
    before: { "deposito status": storedCat },
    after: {
      "deposito notify add heartbeat": "[[ $(deposito notify ls) == *heartbeat-* ]]",
      "deposito backup": "[ -s /data/.deposito/upgrade.backup ]",
    },
  },
  "docs/guide/10-troubleshooting.md": {
    before: {
      "deposito trace": `${asAna}; ${storedCat}
        echo its-secret | deposito key add --id gallery --can read --folder photos/ --secret-file -
        s3 403 photos/dog.jpg -X PUT -d woof -u gallery:its-secret; exits 5 deposito user can gallery put photos/dog.jpg`,
    },
    after: {
      "deposito trace": '[[ $(deposito trace) == *photos/dog.jpg*"may only read"*"gallery from"* ]]',
      "deposito key": `api 200 files/photos/cat.jpg -u gallery:its-secret
        deposito key remove gallery; api 401 files/photos/cat.jpg -u gallery:its-secret`,
    },
  },
  "docs/reference/from-minio.md": {
    startsServer: true,
    placeholders: { "old:9000": "127.0.0.1:9000", "new:9000": "127.0.0.1:$(port 1 0)" },
    before: {
      "mc alias": `export DEPOSITO_ROOT_USER=my-app DEPOSITO_ROOT_PASSWORD=my-password
        deposito server /data; ${storedCat}; start 1 server /mnt/new`,
    },
    after: { "mc alias": "DEPOSITO_SERVER_DIR=/mnt/new holds photos/cat.jpg miaow" },
  },
  "docs/reference/http-api.md": {
    after: { "tar -c": "holds backup/photos/cat.jpg miaow; [ -s photos.zip ]" },
  },
  "docs/how-to/kubernetes.md": {
    cannotRun: {
      docker: "it needs Docker",
      "kubectl create": kubernetes,
      "helm test": kubernetes,
      "helm upgrade": kubernetes,
      "kubectl delete": kubernetes,
      "kubectl exec": kubernetes,
    },
  },
  "docs/reference/library.md": { cannotRun: { npm: "it needs a registry; `npm run packed` installs the same file" } },
  "docs/how-to/nodes.md": {
    startsServer: true,
    placeholders: {
      "'http://10.0.0.{1...3}:9000/data'": peers,
      "store-3": '"$third"',
      n3: '"$third"',
      n4: '"$(node_id /mnt/0)"',
    },
    before: { export: `export DEPOSITO_SERVER_DIR=/mnt/0; for each in 1 2; do launch $each server ${peers}; done` },
    after: {
      export: `${threeVoters}; third=$(node_id /mnt/2)`,
      "deposito node remove": "eventually status_is '.nodes | length == 2'",
    },
  },
  "docs/guide/04-space.md": {
    before: {
      "deposito rule set photos/ --versions": storedCat,
      "deposito du": "echo film | deposito put - --name photos/video.mp4; deposito rm photos/video.mp4",
      "deposito purge photos/ --uploads": `curl -s 'http://127.0.0.1:9000/photos/film.mp4?uploads=' -X POST --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD -u "admin:$DEPOSITO_ROOT_PASSWORD"
        [[ $(deposito purge photos/ --uploads 2>&1 || true) == *"aborts 1 "* ]]`,
    },
    after: {
      "deposito rm": "holds photos/cat.jpg miaow",
      "deposito du": '[[ $(deposito du --all) == *" 5 B  Earlier versions"* ]]',
      "deposito purge photos/ --force":
        '[[ $(deposito du --all) == *" 0 B  Earlier versions"* ]]; holds photos/cat.jpg miaow',
      "deposito purge photos/ --uploads": '[[ $(deposito purge photos/ --uploads) == *": 0" ]]',
    },
  },
  "docs/how-to/public-files.md": {
    before: {
      "deposito publish photos/\n": storedCat,
      "deposito publish site/": "echo welcome | deposito put - --name site/index.html",
    },
    after: {
      "deposito share photos/inbox/": "[[ $(deposito share --list) == *view*upload*photos/inbox/* ]]",
      "deposito share --list": '[ -z "$(deposito share --list)" ]',
      "deposito unpublish": "[[ $(curl -s --no-fail http://127.0.0.1:9000/photos/cat.jpg) == *AccessDenied* ]]",
      "deposito publish site/": '[ "$(curl -s -H Accept:text/html http://127.0.0.1:9000/site/)" = welcome ]',
      "deposito publish photos/ --as": '[ "$(curl -s http://127.0.0.1:9000/my-photos/cat.jpg)" = miaow ]',
    },
  },
  "docs/how-to/recovery.md": {
    startsServer: true,
    placeholders: { "b-8557bd": '"$old"', "'http://10.0.0.{1...3}:9000/data'": peers, "mv /data/": "mv /mnt/other/" },
    before: {
      "mkdir /mnt/b": `${threeDisks}; ${storedCat}
        old=$(node_id /mnt/b); stop 0; rm -r /mnt/b; mkdir /mnt/b; deposito server /mnt/a /mnt/b /mnt/c`,
      "export DEPOSITO": `stop 0; DEPOSITO_SERVER_DIR=/mnt/1
        for each in 0 2; do launch $each server ${peers}; done; start 1 server ${peers}
        ${threeVoters}; ${storedCat} --replicas 3; old=$(node_id /mnt/0); stop 0; rm -r /mnt/0`,
      "deposito status": `eventually status_is "all(.nodes[]; .id != \\"$old\\")"; eventually deposito status --check`,
      "deposito backup /mnt/b": `stop 0; rm -r /mnt/a /mnt/b; deposito server /mnt/a /mnt/b
        eventually status_is '.nodes | length == 2'; ${storedCat} --replicas 2
        stop 0; rm -r /mnt/a; export DEPOSITO_SERVER_DIR=/mnt/b`,
      "deposito backup /data": `stop 0; stop 1; stop 2; DEPOSITO_SERVER_DIR=/data
        export AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=…
        deposito server /data; ${storedCat}; stop 0`,
      "deposito export": "stop 0",
      "rclone copy --metadata other": `start 1 server /mnt/other; echo woof > dog.jpg
        DEPOSITO_SERVER_DIR=/mnt/other deposito put dog.jpg --prefix pets/
        ${rcloneSection("KEPT", 0)}; ${rcloneSection("OTHER", 1)}`,
      "mkdir -p": "stop 1",
    },
    after: {
      "deposito export": "grep -q miaow rescued/photos/cat.jpg",
      "deposito backup /mnt/copy":
        "deposito server /mnt/copy; DEPOSITO_SERVER_DIR=/mnt/copy holds photos/cat.jpg miaow; stop 0; deposito server /data",
      "mkdir /mnt/b": "eventually status_is '.nodes | length == 4'",
      "deposito node remove": `${threeVoters}; holds photos/cat.jpg miaow`,
      "deposito backup /mnt/b": "holds photos/cat.jpg miaow",
      "deposito restore": "deposito server /data; holds photos/cat.jpg miaow",
      "rclone copy --metadata --ignore": "holds pets/dog.jpg woof",
    },
  },
  "docs/how-to/three-machines.md": {
    startsServer: true,
    runsNginx: true,
    placeholders: {
      ...Object.fromEntries(
        [0, 1, 2].flatMap((machine) =>
          [0, 1].map((each) => [`10.0.0.${machine + 1}:900${each}`, `127.0.0.1:$(port ${machine} ${each})`]),
        ),
      ),
      "10.0.0.": "127.0.0.",
      "listen 443": "listen 127.0.0.1:$(port 0 7)",
      "https://files.example.org": "https://127.0.0.1:$(port 0 7)",
      "https://s3.example.org": "https://localhost:$(port 0 7)",
      "/etc/letsencrypt/live/files.example.org/": "",
      "s3.example.org": "localhost",
      "--config settings.json": "--config settings.json --machine store-1",
      "deposito lend": "start 3 lend",
      "store-2 --wait": "store-2 --wait --force",
      "deposito node remove store-4": "eventually deposito node remove store-4",
      "deposito status --check": "eventually deposito status --check",
    },
    before: {
      "deposito login https": `openssl req -x509 -newkey rsa:2048 -nodes -subj \\/CN=deposito -out fullchain.pem \\
          -keyout privkey.pem -addext subjectAltName=DNS:localhost,IP:127.0.0.1
        export CURL_CA_BUNDLE=fullchain.pem NODE_EXTRA_CA_CERTS=fullchain.pem
        run_nginx deposito.conf
        export DEPOSITO_SERVER_DIR= DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD"`,
      "deposito login http:": `kill $nginx; wait $nginx; ${adminToken}`,
      "deposito status": `lent_line() { "$NODE" "$MAIN" lend /mnt/usb/backup --show --json | jq -r .command; }
        eval "$(lent_line) --backup" | sed -n 's|^recovery key: ||p' > key.txt`,
      "deposito restore": `for each in 0 1 2 3; do stop $each; done
        rm -r /data /mnt/store-2 /mnt/store-3`,
      "deposito node remove store-3": `kill -KILL \${servers[2]}; wait \${servers[2]} || true; ${throughProxy}
        join 2 store-4`,
      "deposito rule set": `deposito replicas photos/cat.jpg 3 --wait; deposito rule set photos/ --versions 30d
        echo woof | deposito put - --name photos/dog.jpg; deposito rm photos/dog.jpg`,
    },
    after: {
      "cat > settings.json": `join() { start $1 server /mnt/$2 --machine $2 --join "$(json= deposito invite | sed -n 's|.*--join ||p')"; }
        join 1 store-2; join 2 store-3; ${storedCat}; eventually status_is .failureCost.costsNothing`,
      "deposito login https": `cmp cat.jpg photos/cat.jpg; ${throughProxy}`,
      "deposito login http:": `unset DEPOSITO_CLIENT_SECRET DEPOSITO_ADMIN_TOKEN; holds photos/cat.jpg miaow
        [[ $(deposito share photos/cat.jpg) == https://localhost:$(port 0 7)/* ]]
        [[ $(deposito share photos/) == https://127.0.0.1:$(port 0 7)/* ]]
        run_nginx deposito.conf`,
      "deposito server": `${adminToken}
        DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD" deposito login http://127.0.0.1:9001 --user admin --operator
        unset DEPOSITO_ADMIN_TOKEN; holds photos/cat.jpg miaow; deposito node prune "$(node_id /data)" --force
        stop 3; start 4 lend /mnt/usb/backup
        deposito remote set "$(lent_line | sed 's|.* remote add ||; s| .*||')" --address "http://127.0.0.1:$(port 4 0)/lent"
        join 1 store-2; join 2 store-3; eventually status_is .failureCost.costsNothing; eventually deposito status --check`,
      "deposito node remove store-3": "status_is .failureCost.costsNothing",
      "deposito node remove store-2": `status_is '.nodes | length == 1'; ${throughProxy}
        holds photos/cat.jpg miaow; deposito undelete photos/ --force; holds photos/dog.jpg woof; deposito status --check`,
    },
  },
  "docs/reference/rules.md": {
    startsServer: true,
    before: {
      "deposito rule set logs/": `deposito server /data /mnt/b /mnt/c
        ${threeVoters}; ${storedCat}`,
    },
    after: {
      "deposito rule set backups/": '[[ $(echo new | deposito put - --name backups/new) == *"3 replicas"* ]]',
      "deposito rule remove": "[[ $(deposito rule ls) != *logs/* ]]",
    },
  },
  "docs/reference/s3.md": {
    before: { restic: "export RESTIC_PASSWORD=of-the-repository AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=…" },
  },
  "docs/guide/02-first-bucket.md": {
    placeholders: { "--folder photos/": "--folder photos/ > key.txt", THE_SECRET: "$(sed -n 2p key.txt)" },
    after: {
      "echo miaow": "holds photos/cat.jpg miaow",
      "export AWS": `${asAna}; holds photos/dog.jpg woof; exits 5 deposito user can gallery put docs/dog.jpg
        deposito key remove gallery; deposito key add --id gallery --can read --folder photos/`,
    },
  },
  "docs/guide/03-people.md": {
    placeholders: { "deposito user can": "exits 5 deposito user can" },
    before: { "deposito user add": `${asAna}; ${storedCat}` },
    after: {
      "deposito user add": `echo her password | deposito user set ana --password-file -
        s3 200 photos/cat.jpg; s3 403 photos/new -T photos/cat.jpg`,
      "deposito user set ana --write": "s3 200 photos/new -T photos/cat.jpg",
      "deposito policy": `api 201 files/docs/new -T photos/cat.jpg; api 403 files/music/new -T photos/cat.jpg
        deposito user add ben --read photos; deposito group set family --member ben
        for member in ana ben; do deposito user can $member put docs/new; done`,
      "deposito user set ana --admin": "api 201 files/music/new -T photos/cat.jpg",
      "deposito user set ana --no-admin": "api 403 files/music/new -T photos/cat.jpg",
    },
  },
  "docs/how-to/webdav.md": {
    after: {
      KEY: `holds team/hello.txt hello
        [[ $(curl -su "$KEY" -X PROPFIND -H 'Depth: 1' $DAV/team/) == *team/hello.txt* ]]`,
    },
  },
  "docs/how-to/secrets.md": {
    before: { "aws sts": "export AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=… AWS_DEFAULT_REGION=us-east-1" },
  },
  "docs/reference/upgrade.md": {
    placeholders: { "deposito-$pod": '"$(node_id /data)"' },
  },
};
