namespace Pipeline.Sql;

public sealed partial class DuckDbSession
{
    private void GuardJson(string sql)
    {
        if (Database.HasJsonMacros || !JsonGuards.Concern(sql)) return;
        if (!Database.HasJsonFunctions)
        {
            // A function joins the transaction of an unfinished statement, and is rolled back with it. This ends that statement.
            Execute("SELECT 1");
            JsonGuards.AddFunctions(this);
        }

        // Set first, because Execute comes back here.
        Database.HasJsonFunctions = Database.HasJsonMacros = true;
        try
        {
            Execute(JsonGuards.Statements());
        }
        catch (Exception e)
        {
            Database.HasJsonFunctions = !e.Message.Contains("does not exist", StringComparison.Ordinal);
            Database.HasJsonMacros = false;
            throw;
        }
    }
}
