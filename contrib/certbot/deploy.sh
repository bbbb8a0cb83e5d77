#!/bin/sh
# A deploy hook for certbot. It stores the new certificate in a stack's configuration, and brings it to the nodes.
# Usage: deploy.sh PROJECT_FOLDER STACK
set -eu
cd "$1"
stack=$2
lineage=${RENEWED_LINEAGE:?certbot sets this to the folder of the certificate}

pulumi config set --stack "$stack" --path --secret tls.key <"$lineage/privkey.pem"
pulumi config set --stack "$stack" --path --secret tls.cert <"$lineage/fullchain.pem"
# Changes of other resources wait until a person deploys them.
pulumi up --stack "$stack" --yes --non-interactive --target '**:PostfixConfiguration::*'
