<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} %msg%n%ex</pattern></encoder>
  </appender>
  <root level="${bowline.log:-WARN}"><appender-ref ref="stderr"/></root>
</configuration>
