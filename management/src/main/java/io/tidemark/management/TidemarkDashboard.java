package io.tidemark.management;

import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.javadsl.Adapter;
import akka.http.javadsl.server.Route;
import io.tidemark.management.internal.http.DashboardRouteProvider;

public final class TidemarkDashboard {
  private final DashboardRouteProvider provider;

  public TidemarkDashboard(ClassicActorSystemProvider system) {
    this.provider = new DashboardRouteProvider(Adapter.toTyped(system.classicSystem()));
  }

  public Route routes(String principal, boolean readOnly) {
    return provider.routes(principal, readOnly);
  }
}
