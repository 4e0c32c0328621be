# The image of the ticket service. Run "mvn package" first, which writes the jars to the folder "target".
ARG BASE=eclipse-temurin:25-jre
FROM $BASE

COPY target/lib /app/lib
COPY target/tickets.jar /app/
ENV CLASSPATH=/app/tickets.jar

# An AOT cache holds the classes of a training run, already loaded and linked, so that a pod needs much less CPU time to
# start. It fits only the JVM, the jars and the option --enable-native-access with which it was made, so it is made
# inside the image. The run's certificate is thrown away.
RUN mkdir /tmp/training && cd /tmp/training \
 && openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=ca -keyout ca.key -out ca.crt 2>/dev/null \
 && openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=node -CA ca.crt -CAkey ca.key -keyout tls.key -out tls.crt \
      -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1 2>/dev/null \
 && java --enable-native-access=ALL-UNNAMED -XX:AOTMode=record -XX:AOTConfiguration=recording tickets.TrainingRun \
 && java --enable-native-access=ALL-UNNAMED -XX:AOTMode=create -XX:AOTConfiguration=recording -XX:AOTCache=/app/tickets.aot \
 && rm -r /tmp/training

USER 1000
# The thresholds are ten times the defaults. The optimizing compiler then still compiles the code that stays busy, but
# no longer spends a quarter of the start's CPU time on code that is busy only during the start.
ENTRYPOINT ["java", "-XX:AOTCache=/app/tickets.aot", \
  "-XX:Tier4InvocationThreshold=50000", "-XX:Tier4MinInvocationThreshold=6000", \
  "-XX:Tier4CompileThreshold=150000", "-XX:Tier4BackEdgeThreshold=400000", \
  "--sun-misc-unsafe-memory-access=allow", "--enable-native-access=ALL-UNNAMED", \
  "tickets.TicketPod"]
