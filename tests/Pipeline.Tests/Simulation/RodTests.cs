using MyApp;

namespace Pipeline.Tests.Simulation;

/// <summary>The example of functions/docs/guides/simulation-programs.md, which is the template's.</summary>
public class RodTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(7)]
    public async Task Run_AnyRanks_GivesTheSameBitsAndLosesHeatAtTheEnds(int ranks)
    {
        var plan = await Simulations.PlanAsync(new RodDefinition(), """{ "cells": 50 }""", ranks, steps: 200);

        var group = Simulations.Run(plan, ranks);

        Assert.Equal(Simulations.Run(plan, 1).Field("heat"), group.Field("heat"));
        Assert.InRange(group.Figures()["total"], 30, 45);
    }
}
