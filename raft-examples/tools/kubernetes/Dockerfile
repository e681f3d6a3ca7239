# After `mvn package`, run in raft-examples/tools: docker build -f kubernetes/Dockerfile -t bowline-tools:local .
FROM eclipse-temurin:17-jre
COPY target/raft-examples-tools-*-all.jar /tools.jar
USER 10001
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=75", "-jar", "/tools.jar"]
