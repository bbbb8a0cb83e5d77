<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="cib-bootstrap-options-dc-deadtime" name="dc-deadtime" value="2s"/>
      <nvpair id="cib-bootstrap-options-transition-delay" name="transition-delay" value="20ms"/>
    </cluster_property_set>
    <cluster_property_set id="pulumi-cluster-marks">
      <nvpair id="pulumi-owner.property.dc-deadtime" name="pulumi-owner.property.dc-deadtime" value="golden/test"/>
      <nvpair id="pulumi-owner.property.transition-delay" name="pulumi-owner.property.transition-delay" value="golden/test"/>
      <nvpair id="pulumi-owner.synchronizedFiles.smtp_5f_agents" name="pulumi-owner.synchronizedFiles.smtp_5f_agents" value="golden/test"/>
      <nvpair id="pulumi-setup-synchronizedFiles-smtp_agents" name="pulumi-setup-synchronizedFiles-smtp_agents" value="true"/>
      <nvpair id="pulumi-no-quorum-smtp_gate" name="no-quorum-policy" value="ignore"/>
      <nvpair id="pulumi-no-fencing-smtp_gate" name="stonith-enabled" value="false"/>
      <nvpair id="pulumi-owner-smtp_gate" name="pulumi-owner-smtp_gate" value="golden/test"/>
      <nvpair id="pulumi-owner-smtp_grace" name="pulumi-owner-smtp_grace" value="golden/test"/>
      <nvpair id="pulumi-owner-smtp_ip" name="pulumi-owner-smtp_ip" value="golden/test"/>
      <nvpair id="pulumi-owner-smtp_check" name="pulumi-owner-smtp_check" value="golden/test"/>
      <nvpair id="pulumi-owner-smtp_noreset" name="pulumi-owner-smtp_noreset" value="golden/test"/>
      <nvpair id="pulumi-owner-location-smtp_check-banned" name="pulumi-owner-location-smtp_check-banned" value="golden/test"/>
      <nvpair id="pulumi-owner-smtp-location" name="pulumi-owner-smtp-location" value="golden/test"/>
      <nvpair id="pulumi-owner-colocation-smtp_gate" name="pulumi-owner-colocation-smtp_gate" value="golden/test"/>
      <nvpair id="pulumi-owner-colocation-smtp_grace" name="pulumi-owner-colocation-smtp_grace" value="golden/test"/>
      <nvpair id="pulumi-owner-location-smtp_gate-closed" name="pulumi-owner-location-smtp_gate-closed" value="golden/test"/>
      <nvpair id="pulumi-owner-location-smtp_gate-taken" name="pulumi-owner-location-smtp_gate-taken" value="golden/test"/>
      <nvpair id="pulumi-owner-smtp_noreset-clone" name="pulumi-owner-smtp_noreset-clone" value="golden/test"/>
      <nvpair id="pulumi-owner-smtp_check-clone" name="pulumi-owner-smtp_check-clone" value="golden/test"/>
      <nvpair id="pulumi-owner-order-smtp_noreset" name="pulumi-owner-order-smtp_noreset" value="golden/test"/>
      <nvpair id="pulumi-owner-order-smtp_gate" name="pulumi-owner-order-smtp_gate" value="golden/test"/>
      <nvpair id="pulumi-owner.postfixConfiguration.smtp_5f_postfix" name="pulumi-owner.postfixConfiguration.smtp_5f_postfix" value="golden/test"/>
      <nvpair id="pulumi-setup-postfixConfiguration-smtp_postfix" name="pulumi-setup-postfixConfiguration-smtp_postfix" value="true"/>
      <nvpair id="pulumi-owner-smtp_service" name="pulumi-owner-smtp_service" value="golden/test"/>
      <nvpair id="pulumi-setup-systemdResource-smtp_service" name="pulumi-setup-systemdResource-smtp_service" value="true"/>
      <nvpair id="pulumi-owner-order-smtp_grace" name="pulumi-owner-order-smtp_grace" value="golden/test"/>
      <nvpair id="pulumi-owner-colocation-smtp_check" name="pulumi-owner-colocation-smtp_check" value="golden/test"/>
      <nvpair id="pulumi-owner-smtp_service-clone" name="pulumi-owner-smtp_service-clone" value="golden/test"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="node-01"/>
    <node id="2" uname="node-02"/>
  </nodes>
  <resources>
    <primitive id="smtp_gate" class="ocf" type="smtp_gate" provider="pulumi-pacemaker">
      <instance_attributes id="smtp_gate-instance_attributes">
        <nvpair id="smtp_gate-instance_attributes-check" name="check" value="smtp_check"/>
        <nvpair id="smtp_gate-instance_attributes-service" name="service" value="smtp_service"/>
        <nvpair id="smtp_gate-instance_attributes-task" name="task" value="gate"/>
      </instance_attributes>
      <meta_attributes id="smtp_gate-meta_attributes">
        <nvpair id="smtp_gate-meta_attributes-critical" name="critical" value="false"/>
        <nvpair id="smtp_gate-meta_attributes-resource-stickiness" name="resource-stickiness" value="0"/>
      </meta_attributes>
      <operations>
        <op name="monitor" interval="60s" on-fail="ignore" timeout="60s" id="smtp_gate-monitor-interval-60s"/>
        <op name="monitor" interval="0s" on-fail="restart" id="smtp_gate-monitor-interval-0s"/>
        <op name="start" on-fail="ignore" interval="0s" id="smtp_gate-start-interval-0s"/>
        <op name="stop" on-fail="ignore" interval="0s" id="smtp_gate-stop-interval-0s"/>
      </operations>
    </primitive>
    <primitive id="smtp_grace" class="ocf" type="smtp_grace" provider="pulumi-pacemaker">
      <instance_attributes id="smtp_grace-instance_attributes">
        <nvpair id="smtp_grace-instance_attributes-ports" name="ports" value="25"/>
        <nvpair id="smtp_grace-instance_attributes-seconds" name="seconds" value="10"/>
        <nvpair id="smtp_grace-instance_attributes-service" name="service" value="smtp_service"/>
        <nvpair id="smtp_grace-instance_attributes-task" name="task" value="grace"/>
      </instance_attributes>
      <meta_attributes id="smtp_grace-meta_attributes">
        <nvpair id="smtp_grace-meta_attributes-critical" name="critical" value="false"/>
        <nvpair id="smtp_grace-meta_attributes-resource-stickiness" name="resource-stickiness" value="0"/>
      </meta_attributes>
      <operations>
        <op name="monitor" interval="30s" on-fail="ignore" timeout="60s" id="smtp_grace-monitor-interval-30s"/>
        <op name="monitor" interval="0s" on-fail="restart" id="smtp_grace-monitor-interval-0s"/>
        <op name="start" on-fail="ignore" interval="0s" id="smtp_grace-start-interval-0s"/>
        <op name="stop" on-fail="ignore" timeout="70s" interval="0s" id="smtp_grace-stop-interval-0s"/>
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
    <clone id="smtp_noreset-clone">
      <primitive id="smtp_noreset" class="ocf" type="smtp_noreset" provider="pulumi-pacemaker">
        <instance_attributes id="smtp_noreset-instance_attributes">
          <nvpair id="smtp_noreset-instance_attributes-ports" name="ports" value="25"/>
          <nvpair id="smtp_noreset-instance_attributes-service" name="service" value="smtp_service"/>
          <nvpair id="smtp_noreset-instance_attributes-task" name="task" value="noreset"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="5s" on-fail="ignore" timeout="60s" id="smtp_noreset-monitor-interval-5s"/>
          <op name="monitor" interval="0s" on-fail="restart" id="smtp_noreset-monitor-interval-0s"/>
          <op name="start" on-fail="ignore" interval="0s" id="smtp_noreset-start-interval-0s"/>
          <op name="stop" on-fail="ignore" interval="0s" id="smtp_noreset-stop-interval-0s"/>
        </operations>
      </primitive>
    </clone>
    <clone id="smtp_check-clone">
      <primitive id="smtp_check" class="ocf" type="smtp_check" provider="pulumi-pacemaker">
        <instance_attributes id="smtp_check-instance_attributes">
          <nvpair id="smtp_check-instance_attributes-address" name="address" value="smtp_ip"/>
          <nvpair id="smtp_check-instance_attributes-failures" name="failures" value="2"/>
          <nvpair id="smtp_check-instance_attributes-ip" name="ip" value="192.0.2.25"/>
          <nvpair id="smtp_check-instance_attributes-port" name="port" value="25"/>
          <nvpair id="smtp_check-instance_attributes-service" name="service" value="smtp_service"/>
          <nvpair id="smtp_check-instance_attributes-timeout" name="timeout" value="1"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="4s" on-fail="ignore" timeout="311s" id="smtp_check-monitor-interval-4s">
            <instance_attributes id="smtp_check-monitor-interval-4s-instance_attributes">
              <nvpair id="smtp_check-monitor-interval-4s-instance_attributes-OCF_CHECK_LEVEL" name="OCF_CHECK_LEVEL" value="12"/>
            </instance_attributes>
          </op>
          <op name="monitor" interval="0s" on-fail="restart" id="smtp_check-monitor-interval-0s"/>
          <op name="start" on-fail="ignore" interval="0s" id="smtp_check-start-interval-0s"/>
          <op name="stop" on-fail="ignore" interval="0s" id="smtp_check-stop-interval-0s"/>
        </operations>
      </primitive>
    </clone>
    <clone id="smtp_service-clone">
      <primitive id="smtp_service" class="systemd" type="postfix@-">
        <meta_attributes id="smtp_service-meta_attributes">
          <nvpair id="smtp_service-meta_attributes-failure-timeout" name="failure-timeout" value="60s"/>
          <nvpair id="smtp_service-meta_attributes-migration-threshold" name="migration-threshold" value="1"/>
        </meta_attributes>
        <operations>
          <op name="monitor" interval="30s" id="smtp_service-monitor-interval-30s"/>
          <op name="start" interval="0s" timeout="100" id="smtp_service-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="100" id="smtp_service-stop-interval-0s"/>
        </operations>
      </primitive>
      <meta_attributes id="smtp_service-clone-meta_attributes">
        <nvpair id="smtp_service-clone-meta_attributes-interleave" name="interleave" value="true"/>
      </meta_attributes>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="location-smtp_check-banned" rsc="smtp_ip">
      <rule id="location-smtp_check-banned-rule" boolean-op="and" score="-INFINITY">
        <expression id="location-smtp_check-banned-rule-expr" attribute="smtp_check" operation="eq" value="banned"/>
      </rule>
    </rsc_location>
    <rsc_location id="smtp-location" rsc="smtp_ip" node="node-01" score="1000"/>
    <rsc_colocation id="colocation-smtp_gate" rsc="smtp_gate" with-rsc="smtp_ip" score="INFINITY"/>
    <rsc_colocation id="colocation-smtp_grace" rsc="smtp_grace" with-rsc="smtp_ip" score="INFINITY"/>
    <rsc_location id="location-smtp_gate-closed" rsc="smtp_ip">
      <rule id="location-smtp_gate-closed-rule" boolean-op="or" score="-INFINITY">
        <expression id="location-smtp_gate-closed-rule-expr" attribute="smtp_check_gate" operation="eq" value="served"/>
        <expression id="location-smtp_gate-closed-rule-expr-1" attribute="smtp_check_gate" operation="eq" value="cut-off"/>
      </rule>
    </rsc_location>
    <rsc_location id="location-smtp_gate-taken" rsc="smtp_ip">
      <rule id="location-smtp_gate-taken-rule" boolean-op="and" score="100000">
        <expression id="location-smtp_gate-taken-rule-expr" attribute="smtp_check_gate" operation="eq" value="taken"/>
      </rule>
    </rsc_location>
    <rsc_order id="order-smtp_noreset" first="smtp_noreset-clone" then="smtp_ip" kind="Optional" symmetrical="false"/>
    <rsc_order id="order-smtp_gate" kind="Optional" symmetrical="false">
      <resource_set id="order-smtp_gate_set">
        <resource_ref id="smtp_check-clone"/>
      </resource_set>
      <resource_set id="order-smtp_gate_set-1">
        <resource_ref id="smtp_gate"/>
      </resource_set>
      <resource_set id="order-smtp_gate_set-2" sequential="false">
        <resource_ref id="smtp_ip"/>
      </resource_set>
    </rsc_order>
    <rsc_order id="order-smtp_grace" first="smtp_ip" then="smtp_grace"/>
    <rsc_colocation id="colocation-smtp_check" rsc="smtp_check-clone" with-rsc="smtp_ip" score="999999"/>
    <rsc_colocation id="colocation-smtp_ip-smtp_service-clone-INFINITY" rsc="smtp_ip" with-rsc="smtp_service-clone" score="INFINITY"/>
    <rsc_order id="order-smtp_service-clone-smtp_ip-mandatory" first="smtp_service-clone" then="smtp_ip" first-action="start" then-action="start" kind="Mandatory"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="build-resource-defaults" score="-INFINITY">
      <nvpair id="build-resource-defaults-resource-stickiness" name="resource-stickiness" value="1"/>
    </meta_attributes>
    <meta_attributes id="pulumi-keep-one-smtp_gate" score="-INFINITY">
      <nvpair id="pulumi-keep-one-smtp_gate-multiple-active" name="multiple-active" value="stop_unexpected"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
