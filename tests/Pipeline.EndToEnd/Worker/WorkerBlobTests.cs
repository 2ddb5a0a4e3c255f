using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.EndToEnd.Worker;

/// <summary>The official worker over Azure Blob storage: what is uploaded there sets its functions off.</summary>
public sealed class WorkerBlobTests(AzuriteFixture azurite) : IClassFixture<AzuriteFixture>
{
    [Fact]
    public async Task UploadedSpec_BecomesAJob()
    {
        await using var app = await RunningApp.StartAsync((await azurite.GetAsync()).ConnectionString, worker: OfficialWorker.Folder);
        var store = app.Services.GetRequiredService<IObjectStore>();
        var spec = """{ "kind": "simulation", "name": "heat", "program": "heat", "parameters": { "cells": 20 }, "steps": 5 }""";

        await store.WriteAsync("jobs", "inbox/heat.json", new MemoryStream(Encoding.UTF8.GetBytes(spec)), WriteCondition.None, default);

        var file = await Poll.UntilAsync(() => store.FindAsync("jobs", "receipts/inbox/heat.json", default), found => found is not null);
        await using var content = await store.OpenReadAsync("jobs", file!.Path, default);
        var receipt = (await JsonSerializer.DeserializeAsync<JobReceipt>(content, Responses.Json))!;
        Assert.True(receipt.Accepted);
        Assert.NotEmpty((await app.ResultAsync(receipt.JobId!)).Rows);
    }
}
