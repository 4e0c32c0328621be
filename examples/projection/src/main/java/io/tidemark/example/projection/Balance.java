package io.tidemark.example.projection;

/**
 * An account's row in the read model.
 *
 * @param transfers how many transfers were applied, which reveals a lost or duplicated transfer
 */
public record Balance(long cents, long transfers) {
  Balance plus(Balance other) {
    return new Balance(cents + other.cents, transfers + other.transfers);
  }

  @Override
  public String toString() {
    return cents + " cents from " + transfers + " transfers";
  }
}
