<configuration>
  <appender name="ERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %msg%n%nopex</pattern>
    </encoder>
  </appender>
  <!-- What Akka says of nodes that are killed on purpose. -->
  <logger name="akka" level="OFF"/>
  <root level="WARN">
    <appender-ref ref="ERR"/>
  </root>
</configuration>
