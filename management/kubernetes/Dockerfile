# Its build context is tools/target.
FROM eclipse-temurin:17-jre
COPY lib/ tidemark-tools-*.jar /opt/tidemark/
USER 1000
ENTRYPOINT ["java", "-cp", "/opt/tidemark/*", "io.tidemark.cli.Main"]
