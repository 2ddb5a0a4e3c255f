namespace Pipeline.Grid.State;

/// <summary>A banned volunteer. Every shard has the row, as a new host may belong to any.</summary>
internal sealed record VolunteerBan(string VolunteerId);
