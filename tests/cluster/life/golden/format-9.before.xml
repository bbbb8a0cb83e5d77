<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="node-01"/>
    <node id="2" uname="node-02"/>
    <node id="3" uname="node-03"/>
  </nodes>
  <resources/>
  <constraints/>
</configuration>
