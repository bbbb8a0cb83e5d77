<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="cib-bootstrap-options-stonith-watchdog-timeout" name="stonith-watchdog-timeout" value="70s"/>
    </cluster_property_set>
    <cluster_property_set id="pulumi-cluster-marks">
      <nvpair id="pulumi-watchdog-stonith-timeout" name="stonith-timeout" value="84s"/>
      <nvpair id="pulumi-setup-replicatedDisk-smtp_spool_disk" name="pulumi-setup-replicatedDisk-smtp_spool_disk" value="true"/>
      <nvpair id="pulumi-setup-synchronizedFiles-smtp_spool_units" name="pulumi-setup-synchronizedFiles-smtp_spool_units" value="true"/>
      <nvpair id="pulumi-setup-synchronizedFiles-smtp_check_agent" name="pulumi-setup-synchronizedFiles-smtp_check_agent" value="true"/>
      <nvpair id="pulumi-setup-systemdResource-smtp_service" name="pulumi-setup-systemdResource-smtp_service" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="node-01"/>
    <node id="2" uname="node-02"/>
  </nodes>
  <resources>
    <clone id="smtp_spool_drbd-clone">
      <primitive id="smtp_spool_drbd" class="ocf" type="drbd" provider="linbit">
        <instance_attributes id="smtp_spool_drbd-instance_attributes">
          <nvpair id="smtp_spool_drbd-instance_attributes-adjust_master_score" name="adjust_master_score" value="0 0 1000 10000"/>
          <nvpair id="smtp_spool_drbd-instance_attributes-drbd_resource" name="drbd_resource" value="smtp_spool_disk"/>
          <nvpair id="smtp_spool_drbd-instance_attributes-unfence_if_all_uptodate" name="unfence_if_all_uptodate" value="true"/>
        </instance_attributes>
        <operations>
          <op name="demote" interval="0s" timeout="90" id="smtp_spool_drbd-demote-interval-0s"/>
          <op name="monitor" interval="15s" role="Promoted" timeout="60s" id="smtp_spool_drbd-monitor-interval-15s"/>
          <op name="monitor" interval="16s" role="Unpromoted" timeout="60s" id="smtp_spool_drbd-monitor-interval-16s"/>
          <op name="notify" interval="0s" timeout="90" id="smtp_spool_drbd-notify-interval-0s"/>
          <op name="promote" interval="0s" timeout="90" id="smtp_spool_drbd-promote-interval-0s"/>
          <op name="reload" interval="0s" timeout="30" id="smtp_spool_drbd-reload-interval-0s"/>
          <op name="start" interval="0s" timeout="240" id="smtp_spool_drbd-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="100" id="smtp_spool_drbd-stop-interval-0s"/>
        </operations>
      </primitive>
      <meta_attributes id="smtp_spool_drbd-clone-meta_attributes">
        <nvpair id="smtp_spool_drbd-clone-meta_attributes-clone-max" name="clone-max" value="2"/>
        <nvpair id="smtp_spool_drbd-clone-meta_attributes-notify" name="notify" value="true"/>
        <nvpair id="smtp_spool_drbd-clone-meta_attributes-promotable" name="promotable" value="true"/>
      </meta_attributes>
    </clone>
    <clone id="smtp_check-clone">
      <primitive id="smtp_check" class="ocf" type="smtp_check" provider="pulumi-pacemaker">
        <instance_attributes id="smtp_check-instance_attributes">
          <nvpair id="smtp_check-instance_attributes-address" name="address" value="smtp_ip"/>
          <nvpair id="smtp_check-instance_attributes-failures" name="failures" value="3"/>
          <nvpair id="smtp_check-instance_attributes-ip" name="ip" value="192.0.2.25"/>
          <nvpair id="smtp_check-instance_attributes-port" name="port" value="25"/>
          <nvpair id="smtp_check-instance_attributes-service" name="service" value="smtp_service"/>
          <nvpair id="smtp_check-instance_attributes-timeout" name="timeout" value="3"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="5s" on-fail="restart" timeout="143s" id="smtp_check-monitor-interval-5s"/>
          <op name="start" on-fail="restart" interval="0s" id="smtp_check-start-interval-0s"/>
          <op name="stop" on-fail="ignore" interval="0s" id="smtp_check-stop-interval-0s"/>
        </operations>
      </primitive>
    </clone>
    <group id="smtp-stack">
      <primitive id="smtp_spool" class="ocf" type="Filesystem" provider="heartbeat">
        <instance_attributes id="smtp_spool-instance_attributes">
          <nvpair id="smtp_spool-instance_attributes-device" name="device" value="/dev/drbd7788"/>
          <nvpair id="smtp_spool-instance_attributes-directory" name="directory" value="/var/spool/postfix"/>
          <nvpair id="smtp_spool-instance_attributes-fstype" name="fstype" value="ext4"/>
          <nvpair id="smtp_spool-instance_attributes-options" name="options" value="noatime"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="20s" timeout="40s" id="smtp_spool-monitor-interval-20s"/>
          <op name="start" timeout="60s" interval="0s" id="smtp_spool-start-interval-0s"/>
          <op name="stop" timeout="60s" interval="0s" id="smtp_spool-stop-interval-0s"/>
        </operations>
      </primitive>
      <primitive id="smtp_ip" class="ocf" type="IPaddr2" provider="heartbeat">
        <instance_attributes id="smtp_ip-instance_attributes">
          <nvpair id="smtp_ip-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
          <nvpair id="smtp_ip-instance_attributes-ip" name="ip" value="192.0.2.25"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="30s" id="smtp_ip-monitor-interval-30s"/>
          <op name="start" interval="0s" timeout="20s" id="smtp_ip-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="20s" id="smtp_ip-stop-interval-0s"/>
        </operations>
      </primitive>
      <primitive id="smtp_service" class="systemd" type="postfix@-">
        <operations>
          <op name="monitor" interval="30s" id="smtp_service-monitor-interval-30s"/>
          <op name="start" interval="0s" timeout="100" id="smtp_service-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="100" id="smtp_service-stop-interval-0s"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_location id="location-smtp_check-banned" rsc="smtp_ip">
      <rule id="location-smtp_check-banned-rule" boolean-op="and" score="-INFINITY">
        <expression id="location-smtp_check-banned-rule-expr" attribute="smtp_check" operation="eq" value="banned"/>
      </rule>
    </rsc_location>
    <rsc_colocation id="smtp_spool-with-drbd" rsc="smtp_spool" with-rsc="smtp_spool_drbd-clone" score="INFINITY" with-rsc-role="Promoted"/>
    <rsc_order id="smtp_spool-after-drbd" first="smtp_spool_drbd-clone" then="smtp_spool" first-action="promote" then-action="start"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="build-resource-defaults" score="-INFINITY">
      <nvpair id="build-resource-defaults-resource-stickiness" name="resource-stickiness" value="1"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
