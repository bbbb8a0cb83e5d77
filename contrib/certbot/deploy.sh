#!/bin/sh
# A deploy hook for certbot. It stores the new certificate in a stack's configuration, and brings it to the nodes.
# Usage: deploy.sh PROJECT_FOLDER STACK
set -eu
cd "$1"
stack=$2
lineage=${RENEWED_LINEAGE:?certbot sets this to the folder of the certificate}

pulumi config set --stack "$stack" --path --secret tls.key <"$lineage/privkey.pem"
pulumi config set --stack "$stack" --path --secret tls.cert <"$lineage/fullchain.pem"
# Every other change of the program waits until a person deploys it, and what was edited on a node stays.
PACEMAKER_ONLY_CERTIFICATE=1 pulumi up --stack "$stack" --yes --non-interactive --target '**:PostfixConfiguration::*'

# That update also succeeds if a node is down. The state names the nodes that it has not reached.
state=$(pulumi stack export --stack "$stack")
nodes=$(printf %s "$state" | node --print '
  JSON.parse(fs.readFileSync(0, "utf8")).deployment.resources
    .filter(({ type }) => type.endsWith(":PostfixConfiguration"))
    .flatMap(({ outputs }) => [outputs.pendingNodes ?? [], outputs.unlistedNodes ?? []].flat())
    .join(", ")')
if [ -n "$nodes" ]; then
  echo "The new certificate has not reached $nodes, or an earlier change has not. Run \"pulumi up\" in $PWD when every node can be reached." >&2
  exit 1
fi
