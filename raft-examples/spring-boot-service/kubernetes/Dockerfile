# After `mvn package`, run one of these in raft-examples:
#   docker build -f spring-boot-service/kubernetes/Dockerfile --build-arg APP=seats --build-arg JAR=seats -t bowline-seats:local .
#   docker build -f spring-boot-service/kubernetes/Dockerfile -t bowline-visits:local .
FROM eclipse-temurin:25-jre AS build
ARG APP=visits
ARG JAR=all
RUN apt-get update && apt-get install -y --no-install-recommends curl && rm -rf /var/lib/apt/lists
COPY spring-boot-service/target/raft-examples-spring-boot-service-*-${JAR}.jar /srv/build/${APP}.jar
COPY spring-boot-service/target/tools.jar /srv/tools.jar

# Runs three members under load. On exit, n1 writes its classes and method profiles to an ahead-of-time cache,
# which shortens the warm-up. The cache cannot hold classes from nested jars, so they are extracted first.
RUN set -e; cd /srv/build; mkdir -p target/${APP}; \
    java -Djarmode=tools -jar ${APP}.jar extract --destination /srv --force; \
    java -XX:AOTCacheOutput=/srv/${APP}.aot -jar /srv/${APP}.jar --bowline.node=n1 --server.port=8301 & n1=$!; \
    java -jar /srv/${APP}.jar --bowline.node=n2 --server.port=8302 & n2=$!; \
    java -jar /srv/${APP}.jar --bowline.node=n3 --server.port=8303 & n3=$!; \
    for port in 8301 8302 8303; do \
      curl -fs --retry 90 --retry-delay 2 --retry-all-errors localhost:$port/actuator/health/liveness; \
    done; \
    java -jar /srv/tools.jar admin bootstrap --nodes 127.0.0.1:7301 --plaintext; \
    curl -fs --parallel -X POST "localhost:8301/${APP}/key[1-20000]" > /dev/null; \
    kill $n1 $n2 $n3; wait; test -s /srv/${APP}.aot; rm -r /srv/build

# A second stage, because the layers of the first still hold the deleted jar. The cache needs the same JVM in both.
FROM eclipse-temurin:25-jre
COPY --from=build /srv /srv
USER 10001
