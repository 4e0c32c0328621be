package io.tidemark.kubernetes;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.processes.ShellScript;
import java.io.IOException;
import java.nio.file.Path;

/** Does cert-manager's work: it issues the nodes' certificate as the manifests describe it. */
final class Certificates {
  /** By default, cert-manager creates RSA keys of 2048 bits, and stores them as PKCS #1. */
  private static final String ISSUE =
      """
      mkdir -p "$1" && cd "$1"
      openssl req -x509 -newkey rsa:2048 -nodes -subj "/CN=$2" -keyout ../ca.key -out ca.crt
      openssl genrsa -traditional -out tls.key 2048
      openssl req -x509 -key tls.key -subj "/CN=$3" -CA ca.crt -CAkey ../ca.key -out tls.crt \\
        -addext basicConstraints=critical,CA:FALSE -addext "subjectAltName=$4" \\
        -addext keyUsage=critical,digitalSignature,keyEncipherment -addext "extendedKeyUsage=$5"
      """;

  private Certificates() {}

  /** Writes the files of the certificate's secret into a folder with the secret's name. */
  static void issue(Manifests manifests, Path secrets) throws IOException {
    JsonNode certificate = manifests.spec("Certificate", "tickets-nodes");
    String names =
        Manifests.elements(certificate.required("dnsNames"))
            .map(name -> "DNS:" + name.asText())
            .collect(joining(","));
    String extendedUsages =
        Manifests.elements(certificate.required("usages"))
            .map(JsonNode::asText)
            .filter(usage -> usage.endsWith(" auth"))
            .map(usage -> usage.replace(" auth", "Auth"))
            .collect(joining(","));
    ShellScript.run(
        ISSUE,
        secrets.resolve(certificate.required("secretName").asText()),
        manifests.spec("Certificate", "tickets-ca").required("commonName").asText(),
        certificate.required("commonName").asText(),
        names,
        extendedUsages);
  }
}
