/** The switch with which contrib/certbot/deploy.sh limits an update of Postfix's configuration to the input `tls`. */
export const certificateOnlyVariable = "PACEMAKER_ONLY_CERTIFICATE";

export const isCertificateOnly = (): boolean => process.env[certificateOnlyVariable] === "1";
