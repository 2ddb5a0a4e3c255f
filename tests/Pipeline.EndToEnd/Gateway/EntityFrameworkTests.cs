using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>EF Core creates its tables, saves and queries, as a user who is no operator.</summary>
[Collection(PostgresPortTests.Name)]
[Trait("Tier", "Long")]
public sealed class EntityFrameworkTests(GatewaySite site)
{
    [Fact]
    public async Task Context_CreatesSavesAndQueries_AndAFailedSaveWritesNothing()
    {
        await using var connection = await site.OpenPostgresAsync("submitter", "Search Path=entities");
        await connection.ExecuteAsync("create schema entities");
        await using var shop = new Shop(connection);
        await shop.GetService<IRelationalDatabaseCreator>().CreateTablesAsync();
        var tea = new Product { Name = "tea", Sales = { new Sale { Price = 10.00m, Count = 4 }, new Sale { Price = 0.05m, Count = 1 } } };

        shop.Add(tea);
        await shop.SaveChangesAsync();
        tea.Sales[1].Price = 0.01m;
        await shop.SaveChangesAsync();
        shop.AddRange(new Product { Name = "coffee" }, new Product { Name = "tea" });
        await Assert.ThrowsAsync<DbUpdateException>(() => shop.SaveChangesAsync());

        Assert.Equal([1, 2], tea.Sales.Select(sale => sale.Id));
        var stored = await shop.Set<Product>().AsNoTracking().Include(product => product.Sales).SingleAsync();
        Assert.Equal((1, "tea", 2), (stored.Id, stored.Name, stored.Sales.Count));
        Assert.Equal(5.005m, await shop.Set<Sale>().AverageAsync(sale => sale.Price));
        Assert.Equal(2.5m, await shop.Set<Sale>().MaxAsync(sale => sale.Price / sale.Count));
    }

    private sealed class Shop(NpgsqlConnection connection) : DbContext(new DbContextOptionsBuilder().UseNpgsql(connection).Options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.Entity<Product>().HasIndex(product => product.Name).IsUnique();
    }

    private sealed class Product
    {
        public int Id { get; set; }

        public required string Name { get; set; }

        public List<Sale> Sales { get; } = [];
    }

    private sealed class Sale
    {
        public int Id { get; set; }

        public decimal Price { get; set; }

        public int Count { get; set; }
    }
}
