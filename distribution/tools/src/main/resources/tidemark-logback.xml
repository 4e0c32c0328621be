<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{24} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="akka.stream.Materializer" level="ERROR"/>
  <logger name="akka.remote.RemoteActorRefProvider" level="ERROR"/>
  <logger name="akka" level="${tidemark.log.akka:-WARN}"/>
  <root level="${tidemark.log:-INFO}">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
