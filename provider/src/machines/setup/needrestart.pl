# This becomes a file in needrestart's conf.d.

# Installed by pulumi-pacemaker. Do not edit.
# needrestart must restart neither the cluster's daemons nor a unit that the cluster manages.
$nrconf{override_rc}{qr(^(corosync|pacemaker|sbd\b|dlm\b))} = 0;
if (open(my $cib, '<', '/var/lib/pacemaker/cib/cib.xml')) {
    local $/;
    my $text = <$cib>;
    for my $tag ($text =~ /<(?:primitive|template) [^>]*/g) {
        next unless $tag =~ / class="(?:systemd|service|lsb)"/;
        my ($unit) = $tag =~ / type="([^"]+?)(?:\.service)?"/ or next;
        # A restart of a wrapper, such as postfix for postfix@-, restarts its instances.
        $nrconf{override_rc}{qr(^\Q$_\E(\.service)?$)} = 0 for $unit, $unit =~ /^(.+)@/;
    }
}
