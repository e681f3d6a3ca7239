# After `mvn package`, run in raft-testkit/harness: docker build -f kubernetes/Dockerfile -t bowline-harness:local .
FROM eclipse-temurin:25-jre
COPY target/raft-harness-*-all.jar /harness.jar
USER 10001
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=75", "-jar", "/harness.jar"]
