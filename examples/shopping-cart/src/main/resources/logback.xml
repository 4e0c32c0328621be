<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%msg%n%nopex</pattern>
    </encoder>
  </appender>
  <!-- What Akka says of nodes that are killed on purpose. -->
  <logger name="akka" level="OFF"/>
  <root level="WARN">
    <appender-ref ref="OUT"/>
  </root>
</configuration>
