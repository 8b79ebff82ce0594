<?php
$db = new PDO('mysql:dbname=test;unix_socket=' . getenv('DB_SOCKET'), 'root');
$name = basename($_SERVER['REQUEST_URI']);

function query(string $sql, string ...$values): PDOStatement
{
    global $db;
    $statement = $db->prepare($sql);
    $statement->execute($values);
    return $statement;
}

function isSold(string $name): bool
{
    return query('SELECT sold FROM seats WHERE name = ?', $name)->fetchColumn();
}

function claim(string $name): bool
{
    if (getenv('BUG') === 'race') {
        // A transaction does not keep another request from selling the seat after this check.
        return !isSold($name) && query('UPDATE seats SET sold = 1 WHERE name = ?', $name);
    }
    return query('UPDATE seats SET sold = 1 WHERE name = ? AND sold = 0', $name)->rowCount() > 0;
}

switch ($_SERVER['REQUEST_METHOD']) {
    case 'PUT':
        query('INSERT INTO seats (name) VALUES (?)', $name);
        break;
    case 'POST':
        if (getenv('BUG') !== 'crash') $db->beginTransaction();
        if (claim($name)) query('INSERT INTO tickets (seat) VALUES (?)', $name);
        else http_response_code(409);
        if (getenv('BUG') !== 'crash') $db->commit();
        break;
    default:
        header('Content-Type: application/json');
        echo json_encode([
            'sold' => isSold($name),
            'tickets' => query('SELECT count(*) FROM tickets WHERE seat = ?', $name)->fetchColumn(),
        ]);
}
