package io.tidemark.internal.kafka;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.RsaJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.NumericDate;
import org.jose4j.lang.JoseException;

/** An issuer of OAuth tokens. Its keys and tokens are files, given as URLs. */
public final class Tokens {
  private final RsaJsonWebKey key;

  public Tokens() {
    try {
      key = RsaJwkGenerator.generateJwk(2_048);
    } catch (JoseException e) {
      throw new IllegalStateException(e);
    }
  }

  public String publicKeys() {
    return urlOf(new JsonWebKeySet(key).toJson());
  }

  public String issue(String issuer, String audience) throws JoseException {
    String url = urlOf(token(issuer, audience, 3_600));
    System.setProperty(BrokerSecurityConfigs.ALLOWED_SASL_OAUTHBEARER_URLS_CONFIG, url);
    return url;
  }

  /** The token itself. */
  public String token(String issuer, String audience, int validSeconds) throws JoseException {
    JwtClaims claims = new JwtClaims();
    claims.setSubject("alice");
    claims.setIssuer(issuer);
    claims.setAudience(audience);
    claims.setIssuedAt(NumericDate.fromSeconds(NumericDate.now().getValue() - 60));
    claims.setExpirationTime(NumericDate.fromSeconds(NumericDate.now().getValue() + validSeconds));
    claims.setClaim("roles", "x".repeat(2_000));
    JsonWebSignature token = new JsonWebSignature();
    token.setPayload(claims.toJson());
    token.setKey(key.getPrivateKey());
    token.setAlgorithmHeaderValue("RS256");
    return token.getCompactSerialization();
  }

  private static String urlOf(String content) {
    try {
      Path file = Files.writeString(Files.createTempFile("tidemark-oauth", ""), content);
      file.toFile().deleteOnExit();
      return file.toUri().toString();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
