# After `mvn package`, run in raft-examples: docker build -f spring-boot-service/kubernetes/Dockerfile -t bowline-visits:local .
FROM eclipse-temurin:17-jre
COPY spring-boot-service/target/raft-examples-spring-boot-service-*-all.jar /srv/visits.jar
COPY tools/target/raft-examples-tools-*-all.jar /srv/tools.jar
USER 10001
