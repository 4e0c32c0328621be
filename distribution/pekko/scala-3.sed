# Turns a published POM into that for Scala 3. For sed -E, on Linux and macOS.
s|(<artifactId>tidemark-[a-z0-9-]+)<|\1_3<|
s|_2\.13<|_3<|

# It names the versions that have run with Scala 3. Management and Projection have numbers of their own.
/<artifactId>pekko-(actor|cluster|coordination|discovery|distributed|multi-node|osgi|persistence|pki|protobuf|remote|serialization|slf4j|stream|testkit)/{
  n
  s|<version>[^<]+|<version>1.1.3|
}

# The rest applies to the BOM. Jackson's Scala module starts only beside its own minor version.
/<artifactId>jackson-bom</{
  n
  s|<version>[^<]+|<version>2.22.4|
}
/<dependencyManagement>/{
  n
  s|<dependencies>|&\
      <dependency>\
        <groupId>com.fasterxml.jackson.module</groupId>\
        <artifactId>jackson-module-scala_3</artifactId>\
        <version>2.22.1</version>\
      </dependency>|
}
