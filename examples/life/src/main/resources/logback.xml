<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %level %logger{0} %msg%n%ex{5}</pattern>
    </encoder>
  </appender>
  <root level="${bank.log:-ERROR}">
    <appender-ref ref="OUT"/>
  </root>
</configuration>
