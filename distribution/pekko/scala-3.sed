# Turns a published POM into that for Scala 3. For sed -z -E.
s|(<artifactId>tidemark-[a-z0-9-]+)<|\1_3<|g
s|_2\.13<|_3<|g

# It names the versions that have run with Scala 3. Management and Projection have numbers of their own.
s#(<artifactId>pekko-(actor|bom|cluster|persistence|protobuf|serialization|slf4j|stream)[^<]*</artifactId>\s*<version>)[^<]+#\11.1.3#g

# Jackson's Scala module starts only beside its own minor version.
s|(<artifactId>jackson-[^<]*</artifactId>\s*<version>)[^<]+|\12.22.4|g
s|(<artifactId>jackson-annotations</artifactId>\s*<version>)[^<]+|\12.22|
s|(<artifactId>jackson-module-scala_3</artifactId>\s*<version>)[^<]+|\12.22.1|
s|<dependencyManagement>\s*<dependencies>|&\
      <dependency>\
        <groupId>com.fasterxml.jackson.module</groupId>\
        <artifactId>jackson-module-scala_3</artifactId>\
        <version>2.22.1</version>\
      </dependency>|
